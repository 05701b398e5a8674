package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.shop.FailoverTool;
import dev.holdfast.lab.shop.Machines;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * The fixture for the tests that no acknowledged change or write is lost. It is a real Swarm whose agents have the
 * default settings. It runs a proxy on every host, a stateless {@code catalog} on m2, and databases with a named volume
 * and no placement constraint, to which two clients keep writing. All services are BusyBox's web server.
 */
final class LosslessCluster {
    /** Twice as long as a recovery takes on a busy machine, but shorter than the default {@code patience}. */
    static final Duration LIMIT = Duration.ofMinutes(6);

    /** Three times Swarm's restart delay, so that any task that is going to be rescheduled has started by then. */
    static final Duration SETTLE = Duration.ofSeconds(15);

    static final String CATALOG = "catalog";

    private static final String FIRST_RELEASE = "first";

    /** The client that is on the forcing side of a partition. */
    final Host near;
    /** The client that is on the other side. */
    final Host far;

    final SwarmCluster swarm;
    final Machines machines;

    private final Instant begun = Instant.now();
    private final Map<String, Dockerd> homes = new LinkedHashMap<>();
    private final List<RecordingClient> clients = new ArrayList<>();
    private final List<String> secrets = new ArrayList<>();
    private final Map<RecordingClient, List<String>> excusedWrites = new HashMap<>();
    private String release = FIRST_RELEASE;

    /** The ways in which the network can fail between two groups of hosts. */
    enum Cut {
        /** The trunk between two switches fails, so only the forcing side still reaches the gateway. */
        TRUNK,
        /** The switch isolates the groups' ports from each other, and both still reach the gateway. */
        ISOLATED_PORTS
    }

    /**
     * Starts the cluster, and waits until the clients are served.
     *
     * @param hosts the managers m1, m2 and so on, and the workers w1, w2 and so on, separated by spaces
     * @param databases the hosts that get a database, which is named like {@code db-m1}
     */
    LosslessCluster(Lab lab, String hosts, String databases) {
        List<String> names = List.of(hosts.split(" ", -1));
        swarm = SwarmCluster.empty(
                lab,
                names.stream().filter(name -> name.startsWith("m")).toList(),
                names.stream().filter(name -> name.startsWith("w")).toList());
        near = lab.host("near");
        far = lab.host("far");
        Swarm.createNetwork(engine("m1"), "backend");
        List<String> proxy = new ArrayList<>(Swarm.AT_PORT_80_OF_EACH_HOST);
        proxy.addAll(List.of("--network=backend", "--endpoint-mode=dnsrr"));
        Swarm.createWebService(engine("m1"), "proxy", proxy);
        // Holdfast only recovers at once if a service is down, so the catalog runs on a host that will be lost.
        startOn(engine("m2"), List.of(CATALOG));
        engines(databases).forEach(home -> addDatabases(home, List.of("db-" + home.host())));
        machines = new Machines(swarm, FailoverTool.HOLDFAST);
        for (String service :
                Stream.concat(Stream.of(CATALOG), homes.keySet().stream()).toList()) {
            Stream.of(near, far)
                    .forEach(client -> clients.add(new RecordingClient(client, service, protocolOf(service))));
        }
        clients.forEach(lab::closeWithLab);
        awaitDatabasesKnown();
        clients.forEach(client -> client.awaitServed(LIMIT));
        note("the cluster is ready, on Docker " + engine("m1").version());
    }

    /** Starts three managers, with a database on m1 and one on m3. */
    static LosslessCluster ofThree(Lab lab) {
        return new LosslessCluster(lab, "m1 m2 m3", "m1 m3");
    }

    Dockerd engine(String name) {
        return swarm.engines().stream()
                .filter(engine -> engine.host().name().equals(name))
                .findFirst()
                .orElseThrow();
    }

    /** Returns the engines of these hosts, whose names are separated by spaces. */
    List<Dockerd> engines(String names) {
        return Stream.of(names.split(" ", -1)).map(this::engine).toList();
    }

    List<Dockerd> except(List<Dockerd> engines) {
        return swarm.engines().stream()
                .filter(engine -> !engines.contains(engine))
                .toList();
    }

    AgentProcess agent(Dockerd engine) {
        return machines.agent(engine);
    }

    List<RecordingClient> clients() {
        return clients;
    }

    /** Prints a line with the lab's ID, because several tests may be running. */
    void note(String text) {
        System.out.printf(
                "lossless %s %4d s: %s%n",
                swarm.lab().id(), begun.until(Instant.now()).toSeconds(), text);
    }

    // ---- services

    /** Starts databases on a host. The clients only write to those that the cluster was created with. */
    void addDatabases(Dockerd home, List<String> names) {
        names.forEach(name -> homes.put(name, home));
        startOn(home, names);
    }

    /** Places services on a host without a constraint, by pausing the other nodes until they run. */
    void startOn(Dockerd home, List<String> services) {
        Dockerd manager = engine("m1");
        List<Dockerd> others = except(List.of(home));
        others.forEach(other -> Swarm.setAvailability(manager, other.host().name(), "pause"));
        services.forEach(service -> deploy(manager, service));
        services.forEach(
                service -> waitFor(service + " to run on " + home.host(), LIMIT).until(() -> runs(home, service)));
        others.forEach(other -> Swarm.setAvailability(manager, other.host().name(), "active"));
    }

    /** Waits until every manager has found the volumes, which it shows by warning that the databases are not pinned. */
    void awaitDatabasesKnown() {
        for (Dockerd manager : swarm.managers()) {
            waitFor(manager.host() + " to find the volumes", LIMIT)
                    .until(() -> homes.keySet().stream()
                            .allMatch(agent(manager).status().path("problems").toString()::contains));
        }
    }

    /** Deploys a service's original stack file, in which it is the only service. */
    void deploy(Dockerd manager, String service) {
        deploy(manager, service, FIRST_RELEASE);
    }

    private void deploy(Dockerd manager, String service, String version) {
        String file = manager.host()
                .write(service + ".yml", stackFile(service, version))
                .toString();
        // Retry, because a deploy fails during an election, and if Holdfast updates the service at the same moment.
        waitFor(manager.host() + " to accept a deploy of " + service, LIMIT)
                .until(() -> manager.dockerSucceeds("stack", "deploy", "--resolve-image=never", "-c", file, service));
    }

    /** The services use dnsrr because the lab's kernel may lack ip_vs. */
    private String stackFile(String service, String version) {
        String volume = homes.containsKey(service) ? "\"data:/data\"" : "";
        return """
                version: "3.8"
                services:
                  %1$s:
                    image: %2$s
                    environment: { RELEASE: %3$s }
                    command:
                      - sh
                      - -ec
                      - |
                        mkdir -p /data /www/cgi-bin
                        date >>/data/starts
                        cat >/www/cgi-bin/write <<'END'
                        #!/bin/sh
                        echo "$$QUERY_STRING" >>/data/writes && printf '\\r\\n%5$s %%s' "$$QUERY_STRING"
                        END
                        chmod +x /www/cgi-bin/write
                        exec httpd -f -h /www
                    stop_signal: KILL
                    networks: [backend]
                    volumes: [%4$s]
                    deploy: { endpoint_mode: dnsrr }
                networks: { backend: { external: true } }
                volumes: { data: {} }
                """.formatted(service, Dockerd.IMAGE, version, volume, protocolOf(service));
    }

    /** All databases speak one protocol, so one of them would acknowledge a write that was meant for another. */
    private String protocolOf(String service) {
        return homes.containsKey(service) ? "database" : "web";
    }

    /** Returns the path of a service in Docker's API. Each service has a stack of the same name. */
    static String pathOf(String service) {
        return "/services/" + service + "_" + service;
    }

    static boolean runs(Dockerd engine, String service) {
        return engine.get("/containers/json")
                .valueStream()
                .anyMatch(container -> container.at("/Names/0").asText().startsWith("/" + service + "_"));
    }

    /** Returns the hosts on which a database has ever started. */
    List<Host> hostsThatRan(String database) {
        return SwarmCluster.hosts(swarm.engines().stream()
                .filter(engine ->
                        !engine.readVolume(database + "_data", "starts").isEmpty())
                .toList());
    }

    /** Leaves a database that is known to have moved out of the final checks, and removes it. */
    void removeDatabase(Dockerd manager, String database) {
        homes.remove(database);
        waitFor(database + " to be removed", LIMIT)
                .until(() -> manager.dockerSucceeds("service", "rm", database + "_" + database));
    }

    // ---- changes

    /** Creates a secret and deploys a release of the catalog, both with this name. They must be there in the end. */
    void change(List<Dockerd> side, String name) {
        changeWithoutKeeping(side, name);
        secrets.add(name);
        release = name;
    }

    /** Like {@link #change}, for the side of a conflict that the operator is going to give up. */
    void changeWithoutKeeping(List<Dockerd> side, String name) {
        Dockerd leader = SwarmCluster.awaitLeader(side, LIMIT);
        createSecret(leader, name);
        deploy(leader, CATALOG, name);
        note(leader.host() + " has acknowledged the secret and the release " + name);
    }

    /** Like {@link #change}, but without a deploy. */
    void addSecret(List<Dockerd> side, String name) {
        addSecretThrough(SwarmCluster.awaitLeader(side, LIMIT), name);
    }

    /** Adds a secret as soon as this manager has a leader, whichever host that is. */
    void addSecretThrough(Dockerd manager, String name) {
        createSecret(manager, name);
        secrets.add(name);
    }

    private static void createSecret(Dockerd manager, String name) {
        String file = manager.host().write("secret", "1234").toString();
        waitFor(manager.host() + " to accept a secret", LIMIT)
                .until(() -> manager.dockerSucceeds("secret", "create", name, file)
                        || Swarm.secrets(manager).contains(name));
    }

    /** Asserts that this side has a leader with exactly these secrets and this release of the catalog. */
    static void assertState(List<Dockerd> side, List<String> secrets, String release) {
        record State(List<String> secrets, String environment) {}
        State state = waitFor("a leader to list its secrets and services", LIMIT)
                .until(
                        () -> {
                            Dockerd leader = SwarmCluster.awaitLeader(side, LIMIT);
                            JsonNode listed = leader.get("/secrets");
                            JsonNode catalog = leader.get(pathOf(CATALOG));
                            return listed.isMissingNode() || catalog.isMissingNode()
                                    ? null
                                    : new State(
                                            listed.findValuesAsText("Name").stream()
                                                    .sorted()
                                                    .toList(),
                                            catalog.at("/Spec/TaskTemplate/ContainerSpec/Env/0")
                                                    .asText());
                        },
                        notNullValue());
        assertThat(state)
                .as("the acknowledged changes on %s", SwarmCluster.hosts(side))
                .isEqualTo(new State(secrets.stream().sorted().toList(), "RELEASE=" + release));
    }

    // ---- faults

    /** Separates these hosts from the others, and returns the one that has forced a new cluster, once it serves. */
    Dockerd partition(Cut cut, List<Dockerd> forcing) {
        split(cut, forcing);
        Dockerd forced = awaitRecovery(forcing, LIMIT);
        awaitServed(near, forcing);
        return forced;
    }

    /** Like {@link #partition}, but returns at once. */
    void split(Cut cut, List<Dockerd> forcing) {
        List<Host> first = new ArrayList<>(SwarmCluster.hosts(forcing));
        first.addAll(List.of(near, swarm.gateway()));
        List<Host> second = new ArrayList<>(SwarmCluster.hosts(except(forcing)));
        second.add(far);
        if (cut == Cut.ISOLATED_PORTS) {
            second.add(swarm.gateway());
        }
        swarm.network().split(List.of(first, second));
        note("partitioned " + first + " from " + second);
    }

    void restoreNetwork() {
        swarm.network().restore();
        note("the network is back");
    }

    /** Waits until one of these hosts has completed a forced recovery, and returns it. */
    Dockerd awaitRecovery(List<Dockerd> side, Duration limit) {
        Dockerd forced = awaitForce(side, limit);
        List<Dockerd> managers =
                side.stream().filter(swarm.managers()::contains).toList();
        waitFor("the managers of the forced cluster", LIMIT)
                .until(() -> SwarmCluster.reachableManagers(forced), equalTo(managers.size()));
        note(forced.host() + " has forced a new cluster");
        return forced;
    }

    /** Like {@link #awaitRecovery}, but does not wait for Docker to merge the other managers of this side. */
    Dockerd awaitForce(List<Dockerd> side, Duration limit) {
        return waitFor("a forced recovery on " + SwarmCluster.hosts(side), limit)
                .until(
                        () -> side.stream()
                                .filter(engine -> agent(engine)
                                        .process()
                                        .firstLine(line -> line.contains("quorum recovered"))
                                        .isPresent())
                                .filter(engine -> engine.forceCalls() > 0)
                                .findFirst()
                                .orElse(null),
                        notNullValue());
    }

    /** Waits until the client is served by the catalog, and by the databases on these hosts. */
    void awaitServed(Host client, List<Dockerd> side) {
        clients.stream()
                .filter(each -> each.host().equals(client))
                .filter(each -> each.service().equals(CATALOG) || side.contains(homes.get(each.service())))
                .forEach(each -> each.awaitServed(LIMIT));
    }

    /** Waits until the other managers list the node in this state, such as {@code down}. */
    void awaitNodeState(Dockerd node, String state) {
        Predicate<Swarm.Node> matches = listed ->
                listed.name().equals(node.host().name()) && listed.state().equals(state);
        waitFor(node.host() + " to be " + state, LIMIT)
                .until(() -> except(List.of(node)).stream()
                        .anyMatch(other -> Swarm.nodes(other).stream().anyMatch(matches)));
    }

    /** Returns the codes of the problems that an agent reports for the cluster. */
    List<String> problems(Dockerd engine) {
        return agent(engine).cluster().path("problems").findValuesAsText("code");
    }

    // ---- the outcome

    /**
     * Waits until the Swarm is whole again, and asserts that it has every acknowledged change and write, and that no
     * database has ever started away from its volume.
     */
    void assertNothingLost() {
        swarm.awaitAllManagers(LIMIT);
        note("all managers follow one leader");
        assertState(swarm.managers(), secrets, release);
        assertNoDatabaseMoved();
        waitFor("what is left of the incident", LIMIT).until(this::findLeftovers, equalTo(List.of()));
        clients.forEach(client -> client.awaitServed(LIMIT));
        // A task that moves because its pin was removed too early only starts after the restart delay.
        SwarmTrial.pass(SETTLE);
        swarm.awaitAllManagers(LIMIT);
        assertState(swarm.managers(), secrets, release);
        assertNoDatabaseMoved();
        int writes = 0;
        for (RecordingClient client : clients) {
            if (homes.containsKey(client.service())) {
                writes += client.acknowledged().size();
                List<String> lost = findLostWrites(client);
                lost.removeAll(excusedWrites.getOrDefault(client, List.of()));
                assertThat(lost).as("the lost writes to %s", client).isEmpty();
            }
        }
        note("the Swarm is whole, with the changes " + secrets + " and all " + writes + " writes; "
                + clients.stream().mapToInt(RecordingClient::misdirected).sum()
                + " requests reached another kind of service through a duplicate overlay address");
    }

    /** Counts the writes that their database lacks so far, and leaves them out of the final check. */
    void excuseWritesToWrongDatabase() {
        clients.stream()
                .filter(client -> homes.containsKey(client.service()))
                .forEach(client -> excusedWrites.put(client, findLostWrites(client)));
        note(excusedWrites.values().stream().mapToInt(List::size).sum()
                + " acknowledged writes went to the wrong database");
    }

    private List<String> findLostWrites(RecordingClient client) {
        List<String> lost = new ArrayList<>(client.acknowledged());
        lost.removeAll(homes.get(client.service())
                .readVolume(client.service() + "_data", "writes")
                .lines()
                .toList());
        return lost;
    }

    void assertNoDatabaseMoved() {
        homes.forEach((database, home) -> assertThat(hostsThatRan(database))
                .as("the hosts on which %s has started", database)
                .containsExactly(home.host()));
    }

    /** Describes the nodes, databases and quarantines that are not as they were before the incident. */
    private List<String> findLeftovers() {
        List<String> leftovers = new ArrayList<>();
        Dockerd manager = engine("m1");
        List<String> nodes = manager.get("/nodes")
                .valueStream()
                .map(node -> Stream.of("/Description/Hostname", "/Status/State", "/Spec/Availability")
                        .map(field -> node.at(field).asText())
                        .toList()
                        .toString())
                .sorted()
                .toList();
        if (!nodes.equals(swarm.engines().stream()
                .map(engine -> "[" + engine.host() + ", ready, active]")
                .toList())) {
            leftovers.add("the nodes are " + nodes);
        }
        homes.forEach((database, home) -> {
            if (!runs(home, database)) {
                leftovers.add(database + " is not running");
            }
            JsonNode placement = manager.get(pathOf(database)).at("/Spec/TaskTemplate/Placement");
            if (!placement.path("Constraints").isEmpty()) {
                leftovers.add(database + " has the placement " + placement);
            }
        });
        for (Dockerd engine : swarm.engines()) {
            List<String> rules = engine.host().routingRules();
            if (agent(engine).hasQuarantine() || !rules.isEmpty()) {
                leftovers.add(engine.host() + " has a quarantine, with the rules " + rules);
            }
        }
        return leftovers;
    }
}
