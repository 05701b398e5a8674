package dev.holdfast.lab.shop;

import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.AgentProcess;
import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.EndToEnd;
import dev.holdfast.lab.Examples;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.awaitility.core.ConditionTimeoutException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Simulates the planned maintenance of an ordinary week, followed by a power failure, on three hosts that are set up as
 * in the README.
 */
@EndToEnd
@Tag("soak")
@Tag("week")
class WeekSoakTest {
    private static final Duration LIMIT = Duration.ofMinutes(4);
    private static final Duration MAX_TIME_AWAY = Duration.ofSeconds(5);

    /** Twice Swarm's restart delay: a task that is going to move has moved by then. */
    private static final Duration SETTLE = Duration.ofSeconds(10);

    private static final String VERSION = "version: \"3.8\"\n";

    /** The services use dnsrr because the lab's kernel may lack ip_vs. */
    private static final String STACK = VERSION + """
            x-common: &common
              image: $IMAGE
              environment: { RELEASE: $RELEASE }
            services:
              proxy:
                <<: *common
                command: [sh, -ec, $PROXY]
                volumes: [%1$s]
                ports:
                  - { target: 80, published: 80, mode: host }
                  - { target: 5432, published: 5432, mode: host }
                  - { target: 6379, published: 6379, mode: host }
                deploy: { endpoint_mode: dnsrr }
              dns1: &dns
                image: $IMAGE
                command: [/usr/sbin/dnsmasq, -k, -C, /dev/null, --pid-file, "--host-record=nas,10.0.0.20"]
                volumes: [%1$s, "dns:/data"]
                labels: { holdfast.address: $ADDRESS }
                ports:
                  - { target: 53, published: 53, mode: host }
                  - { target: 53, published: 53, mode: host, protocol: udp }
                deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==m1] } }
              dns2:
                <<: *dns
                deploy: { endpoint_mode: dnsrr, placement: { constraints: [node.hostname==m2] } }
              redis:
                <<: *common
                command: [sh, -ec, $REDIS]
                volumes: [%1$s, "redis:/data"]
                deploy: { endpoint_mode: dnsrr }
              postgres:
                <<: *common
                command: [sh, -ec, $POSTGRES]
                stop_signal: INT
                volumes: [%1$s, "postgres:/data"]
                deploy: { endpoint_mode: dnsrr }
              backup:
                <<: *common
                command: [sh, -c, "date >>/backups/runs; sleep 2"]
                volumes: ["backups:/backups"]
                deploy: { endpoint_mode: dnsrr, restart_policy: { delay: 24h } }
            volumes: { redis: { name: redis }, postgres: { name: postgres }, dns: {}, backups: {} }
            """;

    private final SoftAssertions softly = new SoftAssertions();
    private final Map<Store, Orders> orders = new EnumMap<>(Store.class);
    private final List<AlertReceiver.Message> messages = new CopyOnWriteArrayList<>();
    private SwarmCluster cluster;
    private Dockerd first;
    private Machines machines;
    private AddressWatch web;
    private AddressWatch dns;

    /** How long an agent took to start in the current event. That depends on the CPU, so a benchmark measures it. */
    private Duration restartTime = Duration.ZERO;

    @Test
    void losesNoWriteAndKeepsVipsWithTheirServices(Lab lab) {
        setUp(lab);

        event("pin --all", this::pinAll);
        onEachHost("upgrade of the agent", this::restartAgent);
        onEachHost("reboot", this::reboot);
        onEachHost("restart of Docker", this::restartDocker);
        for (String service : List.of("proxy", "dns1", "dns2", "redis", "postgres")) {
            event("update of " + service, () -> forceUpdate(service));
        }
        event("deploy with the printed lines", this::deployWithPins);
        Host owner = lab.ownersOf(AgentCluster.VIP).getFirst();
        softly.assertThatThrownBy(
                        () -> owner.exec(AgentProcess.executable().toString(), "maintenance", "on", "--run-dir", "run"))
                .as("maintenance of the proxy's only host")
                .hasMessageContaining("no-failover-target");
        event("maintenance", () -> maintain(homesOf(Store.POSTGRES).getFirst()));
        softly.assertThat(List.copyOf(messages))
                .as("messages before the power cut")
                .noneMatch(AlertReceiver.Message::critical);
        event("power cut", this::cutPower);

        orders.forEach(this::checkData);
        cluster.engines()
                .forEach(engine -> softly.assertThat(engine.disruptiveActions())
                        .as("forces, leaves and restarts by the agent of %s", engine.host())
                        .isEmpty());
        System.out.println(holdfast("status") + holdfast("history"));
        softly.assertAll();
    }

    private void setUp(Lab lab) {
        cluster = SwarmCluster.start(lab, 3, 0);
        first = cluster.managers().getFirst();
        first.docker("service", "rm", "web");
        AlertReceiver.start(cluster.gateway(), lab, message -> {
            System.out.println(Instant.now() + " " + message);
            messages.add(message);
        });
        machines = new Machines(cluster, FailoverTool.HOLDFAST, "--alerts", AlertReceiver.URL);
        holdfast("address", "allow", Examples.ADDRESS);
        first.host().write("stack.yml", STACK.formatted(Shop.stackMounts(Dockerd::pathOf)));
        deploy("monday", "stack.yml");

        Host client = lab.host("client");
        List<Host> hosts = SwarmCluster.hosts(cluster.engines());
        web = new AddressWatch(client, AgentCluster.VIP, hosts, AddressWatch::http);
        dns = new AddressWatch(client, Examples.ADDRESS, hosts, AddressWatch::dns);
        Stream.of(Store.values()).forEach(store -> orders.put(store, new Orders(store, List.of(client))));
        Stream.concat(Stream.of(web, dns), orders.values().stream()).forEach(lab::closeWithLab);
        event("first deploy", () -> awaitFinding("service-not-pinned", true));
    }

    private void deploy(String release, String files) {
        List<String> command = new ArrayList<>(
                List.of("env", "IMAGE=" + Dockerd.IMAGE, "ADDRESS=" + Examples.ADDRESS, "RELEASE=" + release));
        Shop.scripts(/* sync= */ false).forEach((name, script) -> command.add(name + "=" + script));
        command.addAll(
                List.of("docker", "-H", first.url(), "stack", "deploy", "--resolve-image=never", "-c", files, "home"));
        first.host().exec(LIMIT, command.toArray(String[]::new));
    }

    private void pinAll() {
        String printed = holdfast("pin", "--all", "--yes");
        System.out.println(printed);
        first.host().write("pins.yml", VERSION + printed.substring(printed.indexOf("services:\n")));
        awaitFinding("service-not-pinned", false);
        awaitFinding("pin-not-in-stack-file", true);
        holdsFor(
                "the stores keep running",
                SETTLE,
                () -> orders.keySet().stream().allMatch(store -> starts(store) == 1));
    }

    private void deployWithPins() {
        int before = starts(Store.POSTGRES);
        deploy("friday", "stack.yml,pins.yml");
        waitFor("the new release", LIMIT).until(() -> starts(Store.POSTGRES) > before);
        awaitFinding("pin-not-in-stack-file", false);
        assertThat(holdfast("pin")).isEqualTo("No running service needs a pin.\n");
    }

    /** Restarts the agent, which is all that a package upgrade does to it. */
    private void restartAgent(Dockerd engine) {
        machines.agent(engine).terminate();
        Instant begun = Instant.now();
        machines.startTool(engine);
        restartTime = begun.until(Instant.now());
    }

    /** Keeps the host off until Swarm has marked it Down, because only then would Swarm move its services. */
    private void reboot(Dockerd engine) {
        Dockerd other = engine.equals(first) ? cluster.managers().getLast() : first;
        machines.shutDown(engine);
        waitFor(engine.host() + " to be down", LIMIT)
                .until(() -> Swarm.nodes(other).stream()
                        .anyMatch(node -> node.name().equals(engine.host().name())
                                && node.state().equals("down")));
        machines.powerOn(List.of(engine));
    }

    private void restartDocker(Dockerd engine) {
        engine.stop();
        engine.restart(cluster.lab());
    }

    /** Drains first, because the host may be the only one with the proxy. */
    private void maintain(Dockerd engine) {
        String node = engine.host().name();
        Swarm.setAvailability(first, node, "drain");
        waitFor("the tasks of " + node, LIMIT).until(() -> engine.docker("ps", "--quiet"), equalTo(""));
        waitFor("the proxy", LIMIT).until(() -> web.isServedBy(1));
        System.out.println(machines.agent(engine).command("maintenance", "on"));
        restartDocker(engine);
        Swarm.setAvailability(first, node, "active");
        machines.agent(engine).command("maintenance", "off");
    }

    private void cutPower() {
        machines.powerOff(cluster.engines());
        machines.powerOn(cluster.engines());
    }

    private void onEachHost(String name, Consumer<Dockerd> action) {
        cluster.engines().forEach(engine -> event(name + " on " + engine.host(), () -> action.accept(engine)));
    }

    private void event(String name, Runnable action) {
        System.out.println(Instant.now() + " " + name);
        int earlierMessages = messages.size();
        restartTime = Duration.ZERO;

        action.run();
        awaitHealthy();
        holdsFor("time to pass", SETTLE, () -> true);
        awaitHealthy();
        Duration webAway = web.takeLongest();
        Duration dnsAway = dns.takeLongest();
        System.out.printf(
                "week: %-32s away from the proxy %5d ms, from DNS %5d ms; %d messages%n",
                name, webAway.toMillis(), dnsAway.toMillis(), messages.size() - earlierMessages);
        // The proxy runs on only one host, which cannot own the VIP while its agent is starting.
        softly.assertThat(webAway.minus(restartTime))
                .as("%s: away from the proxy", name)
                .isLessThanOrEqualTo(MAX_TIME_AWAY);
        softly.assertThat(dnsAway).as("%s: away from DNS", name).isLessThanOrEqualTo(MAX_TIME_AWAY);
    }

    private void awaitHealthy() {
        cluster.awaitAllManagers(LIMIT);
        waitFor("all nodes to be ready", LIMIT)
                .until(() -> Swarm.nodes(first).stream()
                                .filter(node -> node.state().equals("ready"))
                                .count()
                        == 3);
        waitFor("the proxy", LIMIT).until(() -> web.isServedBy(1));
        cluster.engines()
                .forEach(engine -> waitFor("the peers of " + engine.host(), LIMIT)
                        .until(
                                () -> machines.agent(engine)
                                        .status()
                                        .at("/peers/connected")
                                        .asInt(),
                                equalTo(2)));
        waitFor("both name servers", LIMIT).until(() -> dns.isServedBy(2));
        orders.forEach(this::awaitWrites);
    }

    /**
     * Applies the troubleshooting guide's repair if Docker 29 has lost the forwarding entry for a running store
     * (moby/moby#53663). Any other outage fails the test.
     */
    private void awaitWrites(Store store, Orders written) {
        try {
            written.awaitWrites(LIMIT);
        } catch (ConditionTimeoutException e) {
            String service = "home_" + store.service();
            boolean isRunning = !homesOf(store)
                    .getFirst()
                    .docker("ps", "--quiet", "--filter", "name=" + service)
                    .isBlank();
            if (!isRunning
                    || cluster.engines().stream().noneMatch(engine -> engine.hasLogged("failed to add peer entry"))) {
                throw e;
            }
            System.out.printf("week: Docker lost the forwarding entry for %s, so it needed an update%n", service);
            forceUpdate(store.service());
            written.awaitWrites(LIMIT);
        }
    }

    private void forceUpdate(String service) {
        first.docker("service", "update", "--quiet", "--force", "--no-resolve-image", "home_" + service);
    }

    private void awaitFinding(String code, boolean present) {
        waitFor("the presence of " + code, LIMIT)
                .until(
                        () -> machines.agent(first)
                                .cluster()
                                .path("problems")
                                .findValuesAsText("code")
                                .contains(code),
                        equalTo(present));
    }

    private void checkData(Store store, Orders written) {
        Orders.Count count = written.count(LIMIT);
        System.out.printf("week: %s lost %d of %d writes%n", store.service(), count.lost(), count.acknowledged());
        softly.assertThat(count.lost()).as("lost writes of %s", store).isZero();
        softly.assertThat(homesOf(store))
                .as("hosts that ran %s", store)
                .hasSize(1)
                .noneMatch(engine -> Shop.hadTwoWriters(store, engine));
    }

    private List<Dockerd> homesOf(Store store) {
        return cluster.engines().stream()
                .filter(engine -> !Shop.starts(store, engine).isEmpty())
                .toList();
    }

    private int starts(Store store) {
        return cluster.engines().stream()
                .mapToInt(engine -> Shop.starts(store, engine).size())
                .sum();
    }

    private String holdfast(String... arguments) {
        return machines.agent(first).command(arguments);
    }
}
