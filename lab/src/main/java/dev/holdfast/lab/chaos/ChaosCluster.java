package dev.holdfast.lab.chaos;

import static dev.holdfast.lab.Polling.waitFor;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.AlertReceiver;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Engine;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.SwitchFilter;
import dev.holdfast.lab.VirtualMachine;
import dev.holdfast.lab.WebPages;
import dev.holdfast.lab.shop.Shop;
import dev.holdfast.lab.shop.Store;
import dev.holdfast.swarm.journal.Journal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The cluster under test: the {@link Shop}, deployed as a stack on three managers and a worker that are set up as the
 * README describes. PostgreSQL is pinned to h1, and Redis runs on the worker h4. A global collector service has a
 * volume on every host except h3. That host has no data, and instead runs a standalone container that is attached to
 * the stack's overlay network.
 *
 * <p>PostgreSQL runs behind the {@code flock} wrapper from docs/how-to/database.md. Redis and the collector have no
 * lock, so they depend on Holdfast to keep their old and new tasks apart.
 */
final class ChaosCluster {

    static final List<String> HOSTS = List.of("h1", "h2", "h3", "h4");
    static final List<String> MANAGERS = HOSTS.subList(0, 3);
    static final List<String> WORKERS = HOSTS.subList(3, 4);

    /** The number of tasks that each service should have. */
    static final Map<String, Integer> TASKS =
            Map.of("shop_web", 4, "shop_catalog", 1, "shop_redis", 1, "shop_postgres", 1, "shop_collector", 3);

    static final Set<String> WITH_VOLUME = Set.of("shop_redis", "shop_postgres", "shop_collector");

    /** The prefix that Docker adds to the names in the stack file. */
    static final String PREFIX = "shop_";

    static final String PROXY = "web";
    static final String GLOBAL_SERVICE = PREFIX + "collector";

    static final String STANDALONE = "standalone";
    static final String STANDALONE_HOST = "h3";
    private static final int STANDALONE_PORT = 8080;

    private static final String VERSION = "version: \"3.8\"\n";

    private static final String STACK = VERSION + """
            x-common: &common
              image: $IMAGE
              hostname: "{{.Node.Hostname}}"
              volumes: [%1$s]
              deploy: { endpoint_mode: $ENDPOINT_MODE }
            services:
              web:
                <<: *common
                command: [sh, -ec, $PROXY]
                ports:
                  - { target: 80, published: 80, mode: $PUBLISH_MODE }
                  - { target: 5432, published: 5432, mode: $PUBLISH_MODE }
                  - { target: 6379, published: 6379, mode: $PUBLISH_MODE }
                deploy: { endpoint_mode: $ENDPOINT_MODE, mode: global }
              catalog:
                <<: *common
                command: [sh, -ec, $CATALOG]
                environment: { RELEASE: $RELEASE }
                deploy: { endpoint_mode: $ENDPOINT_MODE, placement: { constraints: [$PLACE] } }
              redis:
                <<: *common
                command: [sh, -ec, $REDIS]
                environment: { RELEASE: $REDIS_RELEASE }
                volumes: ["redis:/data", %1$s]
              postgres:
                <<: *common
                # An exiting server releases the wrapper's lock an instant before the one by which its start script
                # detects a second server. The short sleep keeps that from counting as an overlap.
                command:
                  - sh
                  - -c
                  - trap exit TERM INT; exec 9</data && timeout 60 flock 9 && exec sh -ec "sleep 0.2; $$0"
                  - $POSTGRES
                environment: { RELEASE: $RELEASE }
                stop_signal: INT
                volumes: [%1$s, "postgres:/data"]
                deploy: { endpoint_mode: $ENDPOINT_MODE, placement: { constraints: [node.hostname==h1] } }
              collector:
                <<: *common
                command: [sh, -c, "trap 'sleep 3; exit' TERM; sleep 100000 & wait"]
                environment: { RELEASE: $RELEASE }
                volumes: ["collector:/data"]
                deploy:
                  endpoint_mode: $ENDPOINT_MODE
                  mode: global
                  placement: { constraints: [node.hostname!=h3] }
            volumes: { redis: { name: redis }, postgres: { name: postgres }, collector: {} }
            networks: { default: { attachable: true } }
            """;

    /** A notification and the time at which it arrived. */
    record Delivery(Instant at, AlertReceiver.Message message) {}

    /** A fault, a repair or a deploy, and when it began. */
    record Disturbance(Instant at, Step step) {}

    /** A Docker config that a manager has acknowledged. Unlike a release, it is not replaced by the next deploy. */
    record Change(String name, String host, Instant at) {}

    final Lab lab;
    final Testbed testbed;
    final Host client;
    final List<Delivery> messages = new CopyOnWriteArrayList<>();

    final List<Disturbance> disturbances = new CopyOnWriteArrayList<>();
    /** The changes that the Swarm must still have. */
    final List<Change> changes = new CopyOnWriteArrayList<>();

    final Leftovers leftovers;

    private final List<ChaosHost> hosts;
    /**
     * The catalog's release number. It is an environment variable, so raising it makes Swarm replace the tasks.
     * PostgreSQL and the collector share it.
     */
    private int release;
    /** The release number of Redis, which follows {@link #release} only while Redis is pinned. */
    private int redisRelease;

    private final List<String> stackFiles = new ArrayList<>(List.of("stack.yml", "pins.yml"));
    private boolean redisIsPinned = true;
    private Optional<String> catalogHost = Optional.empty();

    /** Deploys the shop, with Redis pinned to its host in the stack file. */
    ChaosCluster(Lab lab, Testbed testbed) {
        this(lab, testbed, /* untidy= */ false);
    }

    /** Deploys the shop, and the {@link Leftovers} if the cluster is to be untidy. */
    ChaosCluster(Lab lab, Testbed testbed, boolean untidy) {
        this.lab = lab;
        this.testbed = testbed;
        client = lab.host("client");
        leftovers = new Leftovers(testbed, client);
        if (untidy) {
            leftovers.add(lab);
        }
        String mounts = Shop.stackMounts(testbed.hasOwnKernels() ? VirtualMachine::pathOf : Dockerd::pathOf);
        client.write("stack.yml", STACK.formatted(mounts));
        client.write(
                "pins.yml",
                VERSION + "services: { redis: { deploy: { placement: { constraints: [node.hostname==h4] } } } }");
        redeploy();
        AlertReceiver.start(testbed.gateway(), lab, message -> {
            messages.add(new Delivery(Instant.now(), message));
            note(message.toString());
        });
        for (Engine engine : testbed.engines()) {
            waitFor("the catalog at " + engine.host(), Checker.RECOVERY_LIMIT)
                    .until(() -> !WebPages.read(client, engine.host(), "/" + Shop.CATALOG)
                            .isEmpty());
        }
        startStandaloneContainer();
        hosts = testbed.startTool();
    }

    private void startStandaloneContainer() {
        // This is the restart policy that the documentation recommends for containers on an overlay network.
        String command = "run --detach --name=standalone --restart=unless-stopped --stop-signal=KILL"
                + " --network=shop_default --publish=%d:80 %s /bin/busybox httpd -f -p 80 -h /"
                        .formatted(STANDALONE_PORT, Dockerd.IMAGE);
        engine(STANDALONE_HOST).docker(command.split(" "));
    }

    /**
     * Starts the standalone container, as an operator has to after dockerd has crashed. The new daemon stops the
     * containers that it finds, and records that as a manual stop ({@code HasBeenManuallyStopped} in Moby), with or
     * without Holdfast. Returns whether Docker could start the container.
     */
    boolean startStandaloneContainerAfterCrash() {
        return client.succeeds(
                "timeout", "30", "docker", "-H", engine(STANDALONE_HOST).url(), "start", STANDALONE);
    }

    /**
     * Returns whether the standalone container answers the client, and reaches the catalog over the overlay network.
     */
    boolean standaloneContainerWorks() {
        String address = engine(STANDALONE_HOST).host().address();
        return !WebPages.read(client, address, STANDALONE_PORT, WebPages.ASK + Shop.CATALOG)
                .isEmpty();
    }

    /** Removes the placement constraint of Redis from the stack file, and redeploys. */
    void unpinRedis() {
        client.write("pins.yml", VERSION + "services: { redis: { deploy: { placement: { constraints: [] } } } }");
        redisIsPinned = false;
        redeploy();
    }

    /** Makes later deploys update the collector on all nodes at once, which avoids a race in Swarm's rolling update. */
    void updateCollectorAtOnce() {
        client.write(
                "updates.yml", VERSION + "services: { collector: { deploy: { update_config: { parallelism: 0 } } } }");
        stackFiles.add("updates.yml");
    }

    /** Pins the catalog to the host, or unpins it if the host is empty. Unpinning does not restart it. */
    void placeCatalog(Optional<String> host) {
        catalogHost = host;
        redeploy();
    }

    /** Runs {@code holdfast pin --all}, and redeploys with the constraints that it prints. */
    void pinAll() {
        String lines = waitFor("holdfast pin to pin Redis to its host")
                .until(
                        () -> {
                            String printed = host("h1").holdfast("pin --all --yes");
                            return printed.contains("services:\n")
                                    ? printed.substring(printed.indexOf("services:\n"))
                                    : null;
                        },
                        notNullValue());
        client.write("pins.yml", VERSION + lines);
        redisIsPinned = true;
        redeploy();
    }

    /**
     * Deploys a new release of the catalog and the stateful services, and returns whether Docker accepted all of it.
     */
    boolean deployNewRelease(Engine manager) {
        release++;
        // Any update may move an unpinned service away from its volume, which Holdfast cannot prevent.
        if (redisIsPinned) {
            redisRelease = release;
        }
        Change change = new Change("release-" + release, manager.host().name(), Instant.now());
        if (client.succeeds(
                "timeout", "30", "docker", "-H", manager.url(), "config", "create", change.name(), "stack.yml")) {
            changes.add(change);
        }
        boolean accepted = deploy(manager);
        if (release % 2 == 1) {
            leftovers.runJob(manager);
        }
        return accepted;
    }

    private void redeploy() {
        waitFor("a deploy").until(() -> managers().stream().anyMatch(this::deploy));
    }

    /** Runs {@code docker stack deploy} with the current values of the stack file's variables. */
    private boolean deploy(Engine manager) {
        List<String> command = new ArrayList<>(List.of("env", "IMAGE=" + Dockerd.IMAGE, "RELEASE=r" + release));
        command.add("REDIS_RELEASE=r" + redisRelease);
        command.add("PLACE=" + catalogHost.map(host -> "node.hostname==" + host).orElse("node.platform.os==linux"));
        // Docker's default modes need IPVS. Namespace hosts share this machine's kernel, which may lack it.
        boolean ownKernels = testbed.hasOwnKernels();
        command.add("ENDPOINT_MODE=" + (ownKernels ? "vip" : "dnsrr"));
        command.add("PUBLISH_MODE=" + (ownKernels ? "ingress" : "host"));
        Shop.scripts(/* sync= */ ownKernels).forEach((name, script) -> command.add(name + "=" + script));
        command.addAll(List.of("timeout", "30", "docker", "-H", manager.url(), "stack", "deploy"));
        command.addAll(List.of("--resolve-image=never", "-c", String.join(",", stackFiles), "shop"));
        return client.succeeds(command.toArray(String[]::new));
    }

    /** Returns the name of the store's service in the Swarm. */
    static String nameOf(Store store) {
        return PREFIX + store.service();
    }

    /** Returns the host that has the store's volume. */
    static String homeOf(Store store) {
        return store == Store.POSTGRES ? "h1" : "h4";
    }

    /** Separates these hosts and the gateway, which is the witness, from the others. The client reaches both sides. */
    void partition(List<String> minority) {
        List<Host> first = new ArrayList<>(List.of(client, testbed.gateway()));
        List<Host> second = new ArrayList<>(List.of(client));
        HOSTS.forEach(name ->
                (minority.contains(name) ? first : second).add(engine(name).host()));
        new SwitchFilter(lab).split(List.of(first, second));
    }

    void reunite() {
        new SwitchFilter(lab).restore();
    }

    ChaosHost host(String name) {
        return hosts.get(HOSTS.indexOf(name));
    }

    Engine engine(String host) {
        return testbed.engines().get(HOSTS.indexOf(host));
    }

    List<Engine> managers() {
        return MANAGERS.stream().map(this::engine).toList();
    }

    /** Returns the operations that the agents on these hosts have begun since the given time. */
    List<JournalEntry> operationsSince(Instant since, List<String> names) {
        return names.stream()
                .flatMap(name -> JournalEntry.parse(readJournal(name)).stream())
                .filter(entry -> entry.begun().isAfter(since))
                .toList();
    }

    /** Returns the journal of the agent on this host, including the rotated part. */
    String readJournal(String name) {
        return host(name).readStateFile(Journal.FILE + ".1") + "\n" + host(name).readStateFile(Journal.FILE);
    }

    /** Adds a line to the client's {@code chaos.log}. */
    synchronized void note(String text) {
        client.write("chaos.log", client.read("chaos.log") + Instant.now() + " " + text + "\n");
    }
}
