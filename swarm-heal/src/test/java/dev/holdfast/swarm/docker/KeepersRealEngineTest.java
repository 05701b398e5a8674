package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.swarm.HealDependencies;
import dev.holdfast.swarm.HealListener;
import dev.holdfast.swarm.SwarmHealer;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.api.Peers.Heard;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.ManagersConfig;
import dev.holdfast.swarm.core.config.ManagersConfig.MaintenanceMode;
import dev.holdfast.swarm.core.config.ManagersConfig.RejoinMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.managers.KeeperDependencies;
import dev.holdfast.swarm.managers.Keepers;
import dev.holdfast.swarm.managers.ManagersStatus;
import dev.holdfast.swarm.managers.ManagersStatus.MaintenanceTask;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.probe.ManagerProbe;
import dev.holdfast.swarm.probe.WitnessProbe;
import dev.holdfast.swarm.services.FakeServices;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The keepers of managers on real engines. Needs root and dockerd. */
@Timeout(600)
class KeepersRealEngineTest {

    private static final SwarmConfig CONFIG =
            new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, null, HealConfig.defaults(), Set.of());

    private static final ManagersConfig MANAGERS = ManagersConfig.defaults();

    @TempDir
    Path directory;

    @BeforeEach
    void needsEngines() {
        assumeTrue(Engine.canRun(), "needs root, dockerd, ip, nsenter and network namespaces");
    }

    /** A healer beside an engine that is MASTER, with its keepers. */
    private record Agent(SwarmHealer healer, Keepers keepers, AtomicReference<SwarmSnapshot> latest)
            implements AutoCloseable {
        @Override
        public void close() {
            healer.close();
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

    private Agent agent(Engine engine, int number, ManagersConfig managers, Peers peers) {
        return agent(engine, number, managers, peers, StateVersion.NONE);
    }

    private Agent agent(Engine engine, int number, ManagersConfig managers, Peers peers, StateVersion lineage) {
        Path stateDir = directory.resolve("state" + number);
        SwarmConfig config = new SwarmConfig(true, engine.uri(), null, HealConfig.defaults(), Set.of());
        LocalAddresses addresses = () -> Set.of(InetAddress.ofLiteral(Cluster.address(number)));
        // From the root namespace nobody here can be reached, and nothing is to be forced.
        ManagerProbe everybody = endpoint -> true;
        DockerSwarmGateway gateway = new DockerSwarmGateway(new EngineClient(engine.uri()));
        Keepers keepers = new Keepers(
                managers,
                config,
                new KeeperDependencies(
                        new DockerSwarmAdministration(
                                new EngineClient(engine.uri()), gateway, StateFolder.in(stateDir)),
                        peers,
                        () -> lineage,
                        everybody,
                        addresses,
                        clock,
                        () -> false),
                new Journal(StateFolder.in(stateDir), HealClock.system()));
        HealDependencies ports = new HealDependencies(
                gateway,
                new FakeServices(),
                everybody,
                (witness, _) -> new WitnessProbe.Answer(witness, WitnessProbe.Outcome.SILENT, "not asked"),
                addresses,
                clock,
                new Random(),
                NoPeers.NONE,
                () -> Duration.ofDays(1000),
                _ -> new ApiReply.NotAsked<>());
        AtomicReference<SwarmSnapshot> latest = new AtomicReference<>();
        HealListener listener = new HealListener() {
            @Override
            public void polled(SwarmHealer.Poll poll) {
                latest.set(poll.snapshot());
            }
        };
        SwarmHealer healer = new SwarmHealer(
                config,
                ports,
                new Journal(StateFolder.in(stateDir), HealClock.system()),
                listener,
                keepers,
                Executors.newVirtualThreadPerTaskExecutor());
        healer.masterSince(clock.nanos());
        healer.start();
        return new Agent(healer, keepers, latest);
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

    private static void awaitTask(Agent agent, Predicate<ManagersStatus.Task> wanted) {
        await().atMost(Duration.ofSeconds(90))
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> assertThat(agent.keepers().status().tasks())
                        .as("%s", agent.healer().status())
                        .anyMatch(wanted));
    }

    @Test
    @Tag("soak")
    void aDeadManagerIsDemotedAndAWorkerPromotedInItsPlace() throws Exception {
        try (Cluster cluster = Cluster.start(4, directory)) {
            awaitPoll(cluster, 1, seen -> seen.state() == SwarmState.INACTIVE);
            cluster.engine(1).docker("swarm", "init", "--advertise-addr", Cluster.address(1));
            String manager = cluster.engine(1).docker("swarm", "join-token", "-q", "manager");
            String worker = cluster.engine(1).docker("swarm", "join-token", "-q", "worker");
            for (int number = 2; number <= 4; number++) {
                int joining = number;
                awaitPoll(cluster, joining, seen -> seen.state() == SwarmState.INACTIVE);
                cluster.engine(number)
                        .docker(
                                "swarm",
                                "join",
                                "--token",
                                number == 4 ? worker : manager,
                                "--advertise-addr",
                                Cluster.address(number),
                                Cluster.address(1) + ":2377");
            }
            awaitPoll(cluster, 1, seen -> managers(seen) == 3 && seen.nodes().size() == 4);
            String dead = cluster.poll(3).nodeId();
            ManagersConfig config =
                    new ManagersConfig(3, MaintenanceMode.ON, ManagersConfig.MIN_DEAD_AFTER, RejoinMode.AUTO);
            try (Agent agent = agent(cluster.engine(1), 1, config, NoPeers.NONE)) {
                cluster.cut(3);
                await().atMost(Duration.ofMinutes(5))
                        .pollInterval(Duration.ofSeconds(1))
                        .untilAsserted(() -> {
                            SwarmSnapshot seen = cluster.poll(1);
                            assertThat(managers(seen))
                                    .as("%s %s", seen, agent.keepers().status())
                                    .isEqualTo(3);
                            assertThat(seen.managers())
                                    .noneMatch(member -> member.id().equals(dead));
                        });
                assertThat(agent.keepers().status().repairs())
                        .containsEntry(Action.DEMOTE, new Journal.Count(1, 0))
                        .containsEntry(Action.PROMOTE, new Journal.Count(1, 0));
            }
            awaitPoll(cluster, 4, seen -> seen.state() == SwarmState.HAS_LEADER);
        }
    }

    /** One of the two agents of a test in one process, as the other one hears and asks it. */
    private Peers peer(String name, Supplier<Agent> other, StateVersion lineage) {
        return new Peers() {
            @Override
            public int configured() {
                return 2;
            }

            @Override
            public boolean counts(String agent) {
                return true;
            }

            @Override
            public List<Heard> heard() {
                Agent there = other.get();
                SwarmSnapshot seen = there == null ? null : there.latest().get();
                return seen == null ? List.of() : List.of(new Heard(report(name, seen, lineage), clock.nanos()));
            }

            @Override
            public String agentAt(Endpoint manager) {
                return "";
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration within) {
                Agent there = other.get();
                return there == null
                        ? new PeerReply.NoAnswer("not started yet")
                        : there.keepers().answer("asking", request);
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
        first.set(agent(cluster.engine(1), 1, MANAGERS, peer("two", second::get, ofTwo), ofOne));
        second.set(agent(cluster.engine(2), 2, MANAGERS, peer("one", first::get, ofOne), ofTwo));
        return new Pair(first.get(), second.get());
    }

    private static AgentReport report(String name, SwarmSnapshot seen, StateVersion lineage) {
        return new AgentReport(
                name,
                true,
                seen.state(),
                0,
                seen.nodeId(),
                seen.nodeAddress(),
                seen.cluster() == null ? "" : seen.cluster().id(),
                seen.leader().map(Manager::id).orElse(""),
                lineage,
                false,
                null);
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
        try (Agent one = agent(cluster.engine(1), 1, ManagersConfig.defaults(), NoPeers.NONE);
                Agent two = agent(cluster.engine(2), 2, ManagersConfig.defaults(), NoPeers.NONE)) {
            awaitTask(one, task -> task.reason().equals("as-it-should-be"));
            awaitTask(two, task -> task.reason().equals("as-it-should-be"));
            for (String file : List.of("state1/roles.json", "state2/own-node.json")) {
                await().atMost(Duration.ofMinutes(1))
                        .untilAsserted(() ->
                                assertThat(directory.resolve(file)).content().contains(second));
            }
        }
    }

    private void awaitReturn(Cluster cluster, Pair agents, String former) {
        awaitReturn(cluster, agents, former, new Journal.Count(1, 0)::equals);
    }

    private void awaitReturn(Cluster cluster, Pair agents, String former, Predicate<Journal.Count> joins) {
        await().atMost(Duration.ofMinutes(3))
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(managers(cluster.poll(1)))
                        .as(
                                "%s %s %s",
                                agents.one().keepers().status(),
                                cluster.poll(2),
                                agents.two().keepers().status())
                        .isEqualTo(2));
        // The others see it before the call that did it has been answered.
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(agents.two().keepers().status().repairs())
                        .containsEntry(Action.LEAVE, new Journal.Count(1, 0))
                        .hasEntrySatisfying(
                                Action.JOIN, count -> assertThat(count).matches(joins)));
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
                awaitTask(two, task -> task.reason().equals("inventory-unknown"));
                assertThat(two.keepers().status().repairs()).doesNotContainKey(Action.LEAVE);
                two.keepers()
                        .reconfigure(
                                new ManagersConfig(
                                        MANAGERS.target(), MANAGERS.mode(), MANAGERS.deadAfter(), RejoinMode.FORCE),
                                CONFIG);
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
                awaitTask(
                        two,
                        task -> task.reason().equals("grace")
                                && task.explanation().contains("raft does not have it"));
                // While the way is closed, neither the engine by itself nor a new join comes back.
                awaitTask(two, task -> task.reason().equals("call-failed"));
                cluster.openSwarmPort(2);
                awaitReturn(cluster, agents, former, joins -> joins.succeeded() == 1 && joins.failed() >= 1);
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
            try (Pair agents = pair(cluster, new StateVersion(2, 0), new StateVersion(1, 0))) {
                Agent two = agents.two();
                awaitTask(
                        two,
                        task -> task.task() == MaintenanceTask.REJOIN
                                && task.reason().equals("grace"));
                awaitTask(
                        two,
                        task -> task.reason().equals("would-be-lost")
                                && task.explanation().contains("network extra"));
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
