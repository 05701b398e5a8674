package dev.holdfast.lab.shop;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.AgentCluster;
import dev.holdfast.lab.Await;
import dev.holdfast.lab.Dockerd;
import dev.holdfast.lab.Host;
import dev.holdfast.lab.Lab;
import dev.holdfast.lab.LabException;
import dev.holdfast.lab.PageReader;
import dev.holdfast.lab.Swarm;
import dev.holdfast.lab.SwarmCluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

/** One event in a shop on three managers, with a client on each side. It is judged by the clients, the volumes and the engines' logs. */
public final class ShopTrial {
    private static final Duration SOON = Duration.ofSeconds(45);
    /** Twice what a heal takes, and less than the default boot-grace and patience. */
    private static final Duration LIMIT = Duration.ofMinutes(4);
    /** Three times Swarm's restart delay: a task that is going to move has moved by then. */
    private static final Duration SETTLE = Duration.ofSeconds(15);
    /** Longer than Swarm waits before it moves the tasks of lost hosts. */
    private static final Duration AGENT_RESTART = Duration.ofSeconds(50);

    /** Setting up keeps a processor busy. More at once would starve the trials that run. */
    private static final Semaphore SETTING_UP =
            new Semaphore(Runtime.getRuntime().availableProcessors(), true);

    private static final String SECRET = "payment-key";
    private static final String CHANGE = "SEASON=winter";

    /**
     * What is tried.
     *
     * @param round from 0 on. In even ones the leader and MASTER survives, in odd ones the last manager. Four rounds try everything
     * @param constrained whether Redis has a constraint too, so that there is nothing to protect
     * @param outage how long the hosts stay away; if empty, until the shop is healed
     */
    public record Setup(ShopEvent event, FailoverTool tool, int round, boolean constrained, Optional<Duration> outage) {
        /** Whether PostgreSQL is lost too, and a service with an ingress port calls for an engine restart after the force. */
        boolean isHard() {
            return round % 4 >= 2;
        }
    }

    private final Setup setup;
    private final SwarmCluster cluster;
    private final Dockerd survivor;
    private final List<Dockerd> lost;
    private final Shop.Layout layout;
    private final Machines machines;
    private final Host near;
    private final Host far;
    private final PageReader catalog;
    private final Map<Store, Orders> orders = new EnumMap<>(Store.class);
    /** Losses that clients saw before the hosts returned. They stand if the store never answers again. */
    private final Map<Store, Orders.Count> lostMeanwhile = new EnumMap<>(Store.class);

    private final List<String> failures = new ArrayList<>();
    private Instant begun = Instant.MAX;
    private Instant restored = Instant.MAX;
    private Optional<Duration> healed = Optional.empty();

    private ShopTrial(Lab lab, Setup setup) {
        this.setup = setup;
        cluster = SwarmCluster.start(lab, 3, setup.event().hasWorker() ? 1 : 0);
        List<Dockerd> managers =
                setup.round() % 2 == 0 ? cluster.managers() : cluster.managers().reversed();
        survivor = managers.getFirst();
        lost = managers.subList(1, 3);
        layout = new Shop.Layout(
                lost.getLast(),
                setup.event().hasWorker() ? survivor : lost.getFirst(),
                setup.isHard() ? lost.getLast() : survivor);
        near = lab.host("near");
        far = lab.host("far");
        survivor.docker("service", "rm", "web");
        Shop.open(cluster.engines(), layout);
        if (setup.isHard()) {
            Swarm.createWebService(survivor, "mailer", List.of("--mode=global", "--publish=8025:80"));
        }
        if (setup.constrained()) {
            survivor.docker(update(
                    "redis", "--constraint-add=node.hostname==" + layout.redis().host()));
        }
        machines = new Machines(cluster, setup.tool());
        lab.awaitSoleHolder(cluster.managers().getFirst().host(), AgentCluster.VIP, Await.LIMIT);
        catalog = new PageReader(near, AgentCluster.VIP, "/" + Shop.CATALOG, Duration.ofMillis(500));
        lab.closeWithLab(catalog);
        Stream.of(Store.values()).forEach(store -> orders.put(store, new Orders(store, List.of(near, far))));
        orders.values().forEach(lab::closeWithLab);
        awaitServed();
    }

    private static ShopTrial setUp(Lab lab, Setup setup) {
        SETTING_UP.acquireUninterruptibly();
        try {
            return new ShopTrial(lab, setup);
        } finally {
            SETTING_UP.release();
        }
    }

    /**
     * Runs it. The logs are in the lab's folder afterwards.
     *
     * @throws LabException if the shop cannot be set up
     */
    public static ShopResult run(Lab lab, Setup setup) {
        ShopTrial trial = setUp(lab, setup);
        pass(SETTLE);
        trial.expect(trial::injectEvent);
        trial.expect(trial::recover);
        return trial.judge();
    }

    /** Goes on after a failure: the writes are counted in any case. */
    private void expect(Runnable step) {
        try {
            step.run();
        } catch (LabException e) {
            failures.add(String.valueOf(e.getMessage()));
        }
    }

    private void injectEvent() {
        begun = Instant.now();
        note("the event begins; the survivor is %s, redis is on %s, postgres on %s"
                .formatted(
                        survivor.host(),
                        layout.redis().host(),
                        layout.postgres().host()));
        switch (setup.event()) {
            case TWO_OFF, WORKER -> twoOff(() -> {});
            case AGENT_KILLED, AGENT_KILLED_WORKER -> twoOff(this::killAtTheForce);
            case PARTITION -> partition();
            case ALL_OFF -> {
                machines.powerOff(cluster.engines());
                machines.powerOn(cluster.engines());
            }
            case ROLLING_REBOOT ->
                Stream.concat(Stream.of(survivor), lost.stream()).forEach(this::reboot);
        }
    }

    private void twoOff(Runnable meanwhile) {
        machines.powerOff(lost);
        stayAway(meanwhile);
        machines.powerOn(lost);
    }

    private void killAtTheForce() {
        survivor.awaitForceCall(LIMIT);
        machines.toolOf(survivor).close();
        note("the agent is killed");
        pass(AGENT_RESTART);
        machines.startTool(survivor);
    }

    private void partition() {
        cluster.network()
                .split(List.of(
                        List.of(survivor.host(), cluster.gateway(), near),
                        List.of(lost.getFirst().host(), lost.getLast().host(), far)));
        stayAway(() -> {
            Dockerd leader = SwarmCluster.awaitLeader(lost, LIMIT);
            Swarm.createSecret(leader, SECRET, "1234");
            leader.docker(update(Shop.CATALOG, "--env-add=" + CHANGE));
            note("the majority has made a secret and changed the catalog");
            Objects.requireNonNull(orders.get(Store.REDIS)).awaitWrite(far, SOON);
        });
        restored = Instant.now();
        cluster.network().restore();
    }

    private void reboot(Dockerd engine) {
        note(engine.host() + " reboots");
        machines.shutDown(engine);
        machines.powerOn(List.of(engine));
        cluster.awaitAllManagers(LIMIT);
        awaitServed();
    }

    private void stayAway(Runnable meanwhile) {
        expect(() -> {
            Await.until("the catalog to be lost", SOON, () -> !catalog.reads());
            meanwhile.run();
            Await.until(
                    "a heal that brings the catalog back",
                    setup.outage().orElse(LIMIT).minus(elapsed()),
                    catalog::reads);
            healed = Optional.of(elapsed());
            note("the catalog is back");
            if (setup.outage().isEmpty()) {
                orders.forEach((store, written) -> {
                    if (layout.home(store).equals(survivor)) {
                        written.awaitWrite(near, SOON);
                    }
                });
            }
        });
        pass(setup.outage().map(time -> time.minus(elapsed())).orElse(SETTLE));
        orders.forEach((store, written) ->
                written.count().filter(count -> count.lost() > 0).ifPresent(count -> lostMeanwhile.put(store, count)));
        noteState();
        note("the hosts return");
    }

    private void recover() {
        cluster.awaitAllManagers(LIMIT);
        note("three managers");
        pass(SETTLE);
        awaitServed();
        for (Store store : Store.values()) {
            boolean tied = store == Store.POSTGRES || setup.constrained();
            List<String> own =
                    tied ? List.of("node.hostname==" + layout.home(store).host()) : List.of();
            expect(() -> Await.untilEqual(
                    "the constraints of " + store.service(),
                    LIMIT,
                    () -> template(store.service(), "/Placement/Constraints"),
                    own));
        }
        expect(() -> Await.untilEqual(
                "the availability of the nodes",
                SOON,
                () -> Set.copyOf(survivor.get("/nodes").findValuesAsText("Availability")),
                Set.of("active")));
        if (setup.event() == ShopEvent.PARTITION && setup.tool() == FailoverTool.HOLDFAST) {
            awaitDroppedNamed();
        }
    }

    private void awaitDroppedNamed() {
        List<String> dropped = new ArrayList<>();
        if (!template(Shop.CATALOG, "/ContainerSpec/Env").contains(CHANGE)) {
            dropped.add(Shop.CATALOG);
        }
        if (!Swarm.secrets(survivor).contains(SECRET)) {
            dropped.add(SECRET);
        }
        for (Host host : SwarmCluster.hosts(cluster.engines())) {
            Await.until(
                    "the status of %s to name what Docker dropped: %s".formatted(host, dropped),
                    SOON,
                    () -> dropped.stream().allMatch(Machines.holdfast(host, "status")::contains));
        }
    }

    /** A list in a service's task template. */
    private List<String> template(String service, String pointer) {
        JsonNode spec = Await.value(
                "the service " + service,
                SOON,
                () -> survivor.get("/services/" + service).get("Spec"));
        return spec.at("/TaskTemplate" + pointer)
                .valueStream()
                .map(JsonNode::asText)
                .toList();
    }

    private void awaitServed() {
        Await.until("the catalog", LIMIT, catalog::reads);
        orders.values().forEach(written -> written.awaitWrites(LIMIT));
    }

    private ShopResult judge() {
        List<MoveAttribution.Step> actions = cluster.engines().stream()
                .flatMap(engine -> steps(engine, engine.disruptiveActions()))
                .toList();
        note("forces, leaves and restarts: " + actions);
        if (!setup.event().needsForce() && !actions.isEmpty()) {
            failures.add("a force, leave or restart without need: " + actions);
        }
        MoveAttribution blame = new MoveAttribution(
                actions,
                setup.event() == ShopEvent.PARTITION ? Set.of(survivor.host().name()) : Set.of(),
                restored);
        Duration withoutCatalog = catalog.without(begun, Instant.now()).inAll();
        Map<Store, Duration> without = new EnumMap<>(Store.class);
        orders.forEach((store, written) -> without.put(store, written.without(near, begun)));
        Map<Store, ShopResult.StoreOutcome> stores = new EnumMap<>(Store.class);
        orders.forEach((store, written) -> expect(() -> stores.put(store, judge(store, written, blame))));
        noteState();
        return new ShopResult(
                survivor.version(),
                cluster.forceCalls(),
                healed,
                withoutCatalog,
                without,
                stores,
                List.copyOf(failures));
    }

    private ShopResult.StoreOutcome judge(Store store, Orders written, MoveAttribution blame) {
        near.write(store.service() + ".log", String.join("\n", written.log()));
        cluster.engines().stream()
                .filter(engine -> Shop.hadTwoWriters(store, engine))
                .forEach(engine -> failures.add(
                        "two writers on the volume of %s on %s".formatted(store.service(), engine.host())));
        List<MoveAttribution.Step> moves = cluster.engines().stream()
                .filter(engine -> !engine.equals(layout.home(store)))
                .flatMap(engine -> steps(engine, Shop.starts(store, engine)))
                .toList();
        ShopResult.Mover mover = moves.isEmpty() ? ShopResult.Mover.NOBODY : ShopResult.Mover.SWARM;
        if (moves.stream().anyMatch(blame::isCausedByTool)) {
            mover = ShopResult.Mover.TOOL;
            failures.add("%s started without its data after a force, leave or restart: %s"
                    .formatted(store.service(), moves));
        }
        ShopResult.StoreOutcome outcome = new ShopResult.StoreOutcome(count(store, written), mover);
        if (outcome.lostThroughTool() > 0) {
            failures.add("%s lost %d acknowledged writes".formatted(store.service(), outcome.lostThroughTool()));
        }
        return outcome;
    }

    private Orders.Count count(Store store, Orders written) {
        try {
            return written.count(SOON);
        } catch (LabException e) {
            Orders.Count earlier = Optional.ofNullable(lostMeanwhile.get(store)).orElseThrow(() -> e);
            failures.add(String.valueOf(e.getMessage()));
            return earlier;
        }
    }

    private Stream<MoveAttribution.Step> steps(Dockerd engine, List<Instant> times) {
        return times.stream()
                .filter(begun::isBefore)
                .map(at -> new MoveAttribution.Step(engine.host().name(), at));
    }

    private void noteState() {
        if (setup.tool() == FailoverTool.HOLDFAST) {
            note("status of " + survivor.host() + ":\n" + Machines.holdfast(survivor.host(), "status"));
        }
        note("tasks:\n"
                + near.exec(
                        "sh",
                        "-c",
                        "timeout 5 docker -H \"$0\" service ps --no-trunc redis postgres catalog web 2>&1; true",
                        survivor.url()));
    }

    private void note(String text) {
        near.write("trial.log", near.read("trial.log") + Instant.now() + " " + text + "\n");
    }

    private Duration elapsed() {
        return Duration.between(begun, Instant.now());
    }

    private static String[] update(String service, String option) {
        return new String[] {"service", "update", "--detach", "--no-resolve-image", option, service};
    }

    private static void pass(Duration time) {
        Await.holdsFor("time to pass", time, () -> true);
    }
}
