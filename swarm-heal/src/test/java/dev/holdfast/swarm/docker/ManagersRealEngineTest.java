package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.MemoryFiles;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.OwnReport;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Settings;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.loop.HealListener;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.loop.Rig;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.sense.Ports;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The rules for managers on real engines. Needs root and dockerd. */
@Timeout(600)
class ManagersRealEngineTest {

    private static final SwarmConfig CONFIG =
            new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, null, HealConfig.defaults(), Set.of());

    @TempDir
    Path directory;

    @BeforeEach
    void needsEngines() {
        assumeTrue(Engine.canRun(), "needs root, dockerd, ip, nsenter and network namespaces");
    }

    /** The loop beside an engine that is MASTER. */
    private record Agent(Reconciler loop, AtomicReference<World> latest, ExecutorService threads)
            implements AutoCloseable {
        Collection<Plan> plans() {
            return loop.round().plans().values();
        }

        List<Result> results(Action action) {
            return loop.world().history().of(action).stream()
                    .map(History.Entry::result)
                    .toList();
        }

        @Override
        public void close() {
            threads.shutdownNow();
        }
    }

    /** Runs fast, so that a grace of two minutes takes half a minute. Evenly: an agent whose latest look is old is not believed. */
    private static final class FastClock implements HealClock {
        private static final HealClock REAL = HealClock.system();
        private static final int TIMES = 4;
        private final long start = REAL.nanos();

        @Override
        public long nanos() {
            return start + (REAL.nanos() - start) * TIMES;
        }

        @Override
        public Instant now() {
            return REAL.now();
        }

        @Override
        public void sleep(long nanos) throws InterruptedException {
            REAL.sleep(nanos / TIMES);
        }
    }

    private HealClock clock = HealClock.system();

    private static SwarmConfig withForcedRejoin() {
        HealConfig usual = CONFIG.heal();
        HealConfig heal = new HealConfig(
                usual.mode(),
                usual.hold(),
                usual.witnesses(),
                usual.backoffMin(),
                usual.backoffMax(),
                usual.bootGrace(),
                usual.patience(),
                usual.restartEngine(),
                RejoinMode.FORCE);
        return new SwarmConfig(true, CONFIG.dockerHost(), null, heal, Set.of());
    }

    private Agent agent(Engine engine, int number, Peers peers) {
        EngineClient client = new EngineClient(engine.uri());
        DockerSwarmGateway gateway = new DockerSwarmGateway(client);
        ExecutorService threads = Executors.newCachedThreadPool();
        // From the root namespace nobody here can be reached, and nothing is to be forced.
        Ports ports = new Ports(
                gateway,
                new DockerServiceGateway(client),
                new DockerSwarmAdministration(client, gateway),
                new Rig(new MemoryFiles()).fake(HostGateway.class),
                _ -> true,
                (witness, _) -> new Witness.Answer(witness, Witness.Outcome.SILENT, "not asked"),
                () -> Set.of(InetAddress.ofLiteral(Cluster.address(number))),
                () -> Duration.ofDays(1000),
                peers,
                StateFolder.in(directory.resolve("state" + number)),
                clock,
                new Random(),
                Threads.of(threads));
        Reconciler loop = new Reconciler(Settings.of(CONFIG), ports, Gate.ALL, new HealListener() {}, () -> {});
        loop.tell(new Observation.Mastership(true));
        AtomicReference<World> latest = new AtomicReference<>();
        threads.execute(() -> {
            while (clock.pause()) {
                loop.step();
                latest.set(loop.world());
            }
        });
        return new Agent(loop, latest, threads);
    }

    private static void awaitPoll(Cluster cluster, int number, Predicate<SwarmSnapshot> wanted) {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(500))
                .untilAsserted(() -> {
                    SwarmSnapshot seen = cluster.poll(number);
                    assertThat(wanted.test(seen))
                            .as("%s %s", seen, cluster.engine(number).log())
                            .isTrue();
                });
    }

    private static long managers(SwarmSnapshot seen) {
        return seen.managers().stream()
                .filter(manager -> manager.reachability().equals("reachable"))
                .count();
    }

    private static void awaitPlan(Agent agent, Predicate<Plan> wanted) {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> assertThat(agent.plans()).anyMatch(wanted));
    }

    /** One of the two agents of a test in one process, as the other one hears and asks it. */
    private Peers peer(String name, Supplier<Agent> other, StateVersion lineage) {
        return new Peers() {
            @Override
            public Hosts hosts() {
                return new Hosts(
                        false,
                        2,
                        report(name, Duration.ZERO).map(report -> Hosts.Host.of(report, clock.moment())).stream()
                                .toList(),
                        Set.of(name),
                        Map.of());
            }

            @Override
            public Optional<AgentReport> report(String agent, Duration within) {
                // No agent has made these forces, so the test says which copy is newer.
                return Optional.ofNullable(other.get())
                        .map(there -> there.latest().get())
                        .map(world -> {
                            ObjectNode report = StateFolder.JSON.valueToTree(OwnReport.of(name, world));
                            return StateFolder.JSON.convertValue(report.putPOJO("lineage", lineage), AgentReport.class);
                        });
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration within) {
                return other.get().loop().answer(name.equals("one") ? "two" : "one", request);
            }
        };
    }

    /** The agents of the first two hosts, each of which hears and asks the other one. */
    private record Pair(Agent one, Agent two) implements AutoCloseable {
        @Override
        public void close() {
            two.close();
            one.close();
        }
    }

    private Pair pair(Cluster cluster, StateVersion ofOne, StateVersion ofTwo) {
        AtomicReference<Agent> first = new AtomicReference<>();
        AtomicReference<Agent> second = new AtomicReference<>();
        first.set(agent(cluster.engine(1), 1, peer("two", second::get, ofTwo)));
        second.set(agent(cluster.engine(2), 2, peer("one", first::get, ofOne)));
        return new Pair(first.get(), second.get());
    }

    private static String ofTwoManagers(Cluster cluster) throws IOException, InterruptedException {
        awaitPoll(cluster, 1, seen -> seen.state() == SwarmState.INACTIVE);
        awaitPoll(cluster, 2, seen -> seen.state() == SwarmState.INACTIVE);
        cluster.engine(1).docker("swarm", "init", "--advertise-addr", Cluster.address(1));
        String token = cluster.engine(1).docker("swarm", "join-token", "-q", "manager");
        cluster.engine(2)
                .docker(
                        "swarm",
                        "join",
                        "--token",
                        token,
                        "--advertise-addr",
                        Cluster.address(2),
                        Cluster.address(1) + ":2377");
        awaitPoll(cluster, 1, seen -> managers(seen) == 2);
        awaitPoll(cluster, 2, seen -> managers(seen) == 2);
        return cluster.poll(2).nodeId();
    }

    private void force(Cluster cluster, int number) throws IOException, InterruptedException {
        cluster.engine(number)
                .docker("swarm", "init", "--force-new-cluster", "--advertise-addr", Cluster.address(number));
        awaitPoll(cluster, number, SwarmSnapshot::selfIsLeader);
    }

    private void cutAndForceTheOther(Cluster cluster) throws IOException, InterruptedException {
        cluster.cut(2);
        awaitPoll(cluster, 1, seen -> managers(seen) < 2 || seen.state() != SwarmState.HAS_LEADER);
        force(cluster, 1);
    }

    /** Both remember what the second is, then look away while something befalls it. */
    private void remember(Cluster cluster, String second) {
        try (Agent one = agent(cluster.engine(1), 1, NoPeers.NONE);
                Agent two = agent(cluster.engine(2), 2, NoPeers.NONE)) {
            awaitPlan(one, plan -> plan.reasonLabel().equals("as-it-should-be"));
            awaitPlan(two, plan -> plan.reasonLabel().equals("as-it-should-be"));
            await().atMost(Duration.ofMinutes(1))
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> assertThat(Files.getPosixFilePermissions(directory.resolve("state2/join-tokens")))
                                    .isEqualTo(PosixFilePermissions.fromString("rw-------")));
            for (String file : List.of("state1/memory.json", "state2/memory.json")) {
                await().atMost(Duration.ofMinutes(1))
                        .untilAsserted(() ->
                                assertThat(directory.resolve(file)).content().contains(second));
            }
        }
    }

    private void awaitReturn(Cluster cluster, Pair agents, String former) {
        awaitReturn(cluster, agents, former, List.of(Result.SUCCESS)::equals);
    }

    private void awaitReturn(Cluster cluster, Pair agents, String former, Predicate<List<? extends Result>> joins) {
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(managers(cluster.poll(1)))
                        .as(
                                "%s %s %s",
                                agents.one().plans(),
                                cluster.poll(2),
                                agents.two().plans())
                        .isEqualTo(2));
        // The others see it before the call that did it has been answered.
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(
                        () -> assertThat(agents.two().results(Action.JOIN)).matches(joins));
        assertThat(agents.two().results(Action.LEAVE)).containsExactly(Result.SUCCESS);
        assertThat(directory.resolve("state2").resolve(Journal.FILE))
                .content()
                .contains("join")
                .doesNotContain("SWMTKN");
        assertThat(cluster.poll(2).nodeId()).isNotEqualTo(former);
    }

    /** Forced without it, and out of the list: its copy has no leader, so nobody can tell what it holds. Only an order gives it up. */
    @Test
    @Tag("soak")
    void anOldCopyWithoutALeaderIsKeptUntilItMayBeGivenUp() throws Exception {
        clock = new FastClock();
        try (Cluster cluster = Cluster.start(2, directory)) {
            String former = ofTwoManagers(cluster);
            cluster.engine(2).docker("node", "update", "--availability", "drain", former);
            remember(cluster, former);
            cutAndForceTheOther(cluster);
            // No demotion first: after a force the engine refuses to demote what raft does not have.
            cluster.engine(1).docker("node", "rm", "--force", former);
            cluster.mend(2);
            try (Pair agents = pair(cluster, new StateVersion(1, 0), StateVersion.NONE)) {
                Agent two = agents.two();
                awaitPlan(two, plan -> plan.reasonLabel().equals("inventory-unknown"));
                assertThat(two.results(Action.LEAVE)).isEmpty();
                two.loop().tell(new Observation.Configured(withForcedRejoin()));
                awaitReturn(cluster, agents, former);
                // Its old entry is gone, so only the join itself can say that.
                assertThat(cluster.poll(2).self().orElseThrow().availability()).isEqualTo("drain");
            }
        }
    }

    /** A leave takes such a container off its network for good. */
    private void startProxyOnOverlay(Engine engine) throws IOException, InterruptedException {
        String image = directory.resolve("busybox.tar").toString();
        Engine.run("tar", "-C", "/bin", "-cf", image, "busybox");
        engine.docker("import", image, "busybox");
        engine.docker("network", "create", "--driver", "overlay", "--attachable", "web");
        engine.docker(
                "run",
                "--detach",
                "--stop-signal=KILL",
                "--name=proxy",
                "--network=web",
                "--network-alias=front",
                "busybox",
                "/busybox",
                "sleep",
                "900");
    }

    /** The leader lists it, raft does not take it in again: the way from the leader to it is closed. */
    @Test
    @Tag("soak")
    void aManagerInLimboIsTakenInAnew() throws Exception {
        clock = new FastClock();
        try (Cluster cluster = Cluster.start(2, directory)) {
            String former = ofTwoManagers(cluster);
            remember(cluster, former);
            cutAndForceTheOther(cluster);
            String kept = cluster.engine(1).docker("network", "create", "--driver", "overlay", "kept");
            cluster.closeSwarmPort(2);
            cluster.mend(2);
            try (Pair agents = pair(cluster, new StateVersion(1, 0), StateVersion.NONE)) {
                Agent two = agents.two();
                awaitPlan(
                        two,
                        plan -> plan.reasonLabel().equals("grace")
                                && plan.explanation().contains("raft does not have it"));
                // While the way is closed, neither the engine by itself nor a new join comes back.
                awaitPlan(
                        two,
                        plan -> plan.reasonLabel().equals("backoff")
                                && two.results(Action.JOIN).contains(Result.FAILURE));
                cluster.openSwarmPort(2);
                awaitReturn(
                        cluster,
                        agents,
                        former,
                        joins -> Collections.frequency(joins, Result.SUCCESS) == 1 && joins.contains(Result.FAILURE));
                // The entry that it had, and what the join that failed has left.
                await().atMost(Duration.ofMinutes(6))
                        .pollInterval(Duration.ofSeconds(2))
                        .untilAsserted(
                                () -> assertThat(cluster.poll(1).nodes()).allMatch(node -> node.manager() != null));
            }
            assertThat(cluster.engine(1).docker("network", "ls", "-q", "--no-trunc"))
                    .contains(kept);
        }
    }

    /** Both sides were forced, the first after the second: the older copy stays as long as it has something of its own. */
    @Test
    @Tag("soak")
    void aStaleForkComesBackOnceItHoldsNothingThatTheOtherLacks() throws Exception {
        clock = new FastClock();
        try (Cluster cluster = Cluster.start(2, directory)) {
            String former = ofTwoManagers(cluster);
            startProxyOnOverlay(cluster.engine(2));
            remember(cluster, former);
            cluster.cut(2);
            force(cluster, 2);
            force(cluster, 1);
            String extra = cluster.engine(2).docker("network", "create", "--driver", "overlay", "extra");
            cluster.mend(2);
            try (Pair agents = pair(cluster, new StateVersion(2, 0), StateVersion.NONE)) {
                Agent two = agents.two();

                awaitPlan(
                        two,
                        plan -> plan.reasonLabel().equals("would-be-lost")
                                && plan.explanation().contains("network extra"));
                assertThat(cluster.engine(2).docker("network", "ls", "-q", "--no-trunc"))
                        .contains(extra);
                cluster.engine(2).docker("network", "rm", "extra");
                awaitReturn(cluster, agents, former);
                await().atMost(Duration.ofMinutes(1))
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(cluster.engine(2)
                                        .docker("exec", "proxy", "/busybox", "nslookup", "-type=a", "front"))
                                .contains("Name:"));
            }
        }
    }
}
