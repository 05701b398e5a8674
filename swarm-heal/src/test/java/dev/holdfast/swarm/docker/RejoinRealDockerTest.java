package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.swarm.InMemoryStateDirectory;
import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealConfig;
import dev.holdfast.swarm.core.config.HealConfig.RejoinMode;
import dev.holdfast.swarm.core.config.SwarmConfig;
import dev.holdfast.swarm.core.config.Witness;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.HeartbeatFactory;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.host.FakeAddresses;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.loop.IgnoringHealListener;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.loop.ReconcilerFixture;
import dev.holdfast.swarm.peer.NoPeers;
import dev.holdfast.swarm.probe.FakeManagerProbe;
import dev.holdfast.swarm.sense.HealEnvironment;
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

/**
 * Tests with two real Docker daemons that a manager rejoins the Swarm after a forced recovery has excluded it. In each
 * test, host 2 is disconnected while host 1 forces a new cluster, and the agent of host 2 must then leave and join
 * again. The tests require root and {@code dockerd}.
 */
@Tag("e2e")
@Timeout(1200)
class RejoinRealDockerTest {

    private static final SwarmConfig CONFIG =
            new SwarmConfig(true, SwarmConfig.DEFAULT_DOCKER_HOST, Optional.empty(), HealConfig.defaults(), Set.of());

    // Agents compare state versions to decide which side must rejoin. The epoch counts forced recoveries, and the
    // higher one wins.
    private static final StateVersion EPOCH_1 = new StateVersion(/* epoch= */ 1, /* index= */ 0);
    private static final StateVersion EPOCH_2 = new StateVersion(/* epoch= */ 2, /* index= */ 0);

    @TempDir
    Path directory;

    @BeforeEach
    void assumeDockerAvailable() {
        assumeTrue(DockerProcess.canRun(), "needs root, dockerd, ip, nsenter and network namespaces");
    }

    /** A running reconciler for one daemon, which considers its host the VRRP MASTER. */
    private record Agent(Reconciler loop, AtomicReference<World> latest, ExecutorService threads)
            implements AutoCloseable {
        Collection<Plan> plans() {
            return loop.currentRound().plans().values();
        }

        List<Result> results(Action action) {
            return loop.world().history().executed(action).stream()
                    .map(ActionHistory.Entry::result)
                    .toList();
        }

        @Override
        public void close() {
            threads.shutdownNow();
        }
    }

    /**
     * A clock that runs four times as fast, to shorten grace periods. It does not jump, because that would make the
     * latest poll look stale.
     */
    private static final class FastClock implements HealClock {
        private static final HealClock REAL = HealClock.system();
        private static final int SPEEDUP = 4;
        private final long start = REAL.nanos();

        @Override
        public long nanos() {
            return start + (REAL.nanos() - start) * SPEEDUP;
        }

        @Override
        public Instant now() {
            return REAL.now();
        }

        @Override
        public Optional<String> bootId() {
            return REAL.bootId();
        }

        @Override
        public void sleep(long nanos) throws InterruptedException {
            REAL.sleep(nanos / SPEEDUP);
        }
    }

    private HealClock clock = HealClock.system();

    private static SwarmConfig withForcedRejoin() {
        HealConfig defaults = CONFIG.heal();
        HealConfig heal = new HealConfig(
                defaults.policy(),
                defaults.recoveryDelay(),
                defaults.witnesses(),
                /* fenceCheck= */ List.of(),
                defaults.backoffMin(),
                defaults.backoffMax(),
                defaults.bootGrace(),
                defaults.patience(),
                defaults.restartCommand(),
                RejoinMode.FORCE);
        return new SwarmConfig(true, CONFIG.dockerHost(), Optional.empty(), heal, Set.of());
    }

    private Agent startAgent(DockerProcess daemon, int number, Peers peers) {
        DockerConnection client = new DockerConnection(daemon.uri());
        DockerSwarmGateway gateway = new DockerSwarmGateway(client);
        ExecutorService threads = Executors.newCachedThreadPool();
        // The probes are fakes, because the hosts are unreachable from the test's namespace. They report all managers
        // as alive, so that the agent never forces by itself.
        HealEnvironment environment = new HealEnvironment(
                gateway,
                new DockerServiceGateway(client),
                new DockerSwarmAdministration(client, gateway),
                new ReconcilerFixture(new InMemoryStateDirectory()).fake(HostGateway.class),
                (FakeManagerProbe) _ -> true,
                (witness, _) -> new Witness.ProbeResult(witness, Witness.Outcome.SILENT, "not asked"),
                FakeAddresses.withoutRoutes(Set.of(InetAddress.ofLiteral(DockerCluster.address(number)))),
                () -> Duration.ofDays(1000),
                peers,
                StateDirectory.in(directory.resolve("state" + number)),
                clock,
                new Random(),
                Threads.of(threads));
        Reconciler loop = new Reconciler(CONFIG, environment, Gate.ALL, new IgnoringHealListener() {}, () -> {});
        loop.submit(new Observation.MastershipChanged(true));
        AtomicReference<World> latest = new AtomicReference<>();
        threads.execute(() -> {
            while (clock.sleepOneSecond()) {
                loop.runRound();
                latest.set(loop.world());
            }
        });
        return new Agent(loop, latest, threads);
    }

    private static void awaitPoll(DockerCluster cluster, int number, Predicate<SwarmSnapshot> condition) {
        await().atMost(DockerProcess.LIMIT).pollInterval(Duration.ofMillis(500)).untilAsserted(() -> {
            SwarmSnapshot snapshot = cluster.poll(number);
            assertThat(condition.test(snapshot))
                    .as("%s %s", snapshot, cluster.daemon(number).log())
                    .isTrue();
        });
    }

    private static long countReachableManagers(SwarmSnapshot snapshot) {
        return snapshot.managers().stream().filter(Manager::isReachable).count();
    }

    private static void awaitPlan(Agent agent, Predicate<Plan> condition) {
        await().atMost(DockerProcess.LIMIT)
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(() -> assertThat(agent.plans()).anyMatch(condition));
    }

    /** Returns an in-process connection to the other agent, whose reports carry the given state version. */
    private Peers peer(String name, Supplier<Agent> other, StateVersion version) {
        return new Peers() {
            @Override
            public KnownPeers hosts() {
                return new KnownPeers(
                        /* channelDisabled= */ false,
                        /* memberCount= */ 2,
                        report(name, Duration.ZERO)
                                .map(report -> KnownPeers.Peer.of(report, clock.timestamp()))
                                .stream()
                                .toList(),
                        Set.of(name),
                        Map.of());
            }

            @Override
            public Optional<Heartbeat> report(String agent, Duration timeout) {
                // The test forces through the CLI, which increments no epoch, so it must supply the version itself.
                return Optional.ofNullable(other.get())
                        .map(peerAgent -> peerAgent.latest().get())
                        .map(world -> {
                            ObjectNode report = StateDirectory.JSON.valueToTree(HeartbeatFactory.create(name, world));
                            report.withObject("/swarm").putPOJO("stateVersion", version);
                            return StateDirectory.JSON.convertValue(report, Heartbeat.class);
                        });
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration timeout) {
                return other.get().loop().handlePeerRequest(name.equals("one") ? "two" : "one", request);
            }
        };
    }

    /** The connected agents of hosts 1 and 2. */
    private record Pair(Agent one, Agent two) implements AutoCloseable {
        @Override
        public void close() {
            two.close();
            one.close();
        }
    }

    private Pair startConnectedAgents(DockerCluster cluster, StateVersion versionOfOne, StateVersion versionOfTwo) {
        AtomicReference<Agent> first = new AtomicReference<>();
        AtomicReference<Agent> second = new AtomicReference<>();
        first.set(startAgent(cluster.daemon(1), 1, peer("two", second::get, versionOfTwo)));
        second.set(startAgent(cluster.daemon(2), 2, peer("one", first::get, versionOfOne)));
        return new Pair(first.get(), second.get());
    }

    /** Creates a Swarm in which both hosts are managers, and returns the node ID of host 2. */
    private static String createTwoManagerSwarm(DockerCluster cluster) throws IOException, InterruptedException {
        awaitPoll(cluster, 1, snapshot -> snapshot.state() == SwarmState.INACTIVE);
        awaitPoll(cluster, 2, snapshot -> snapshot.state() == SwarmState.INACTIVE);
        cluster.daemon(1).docker("swarm", "init", "--advertise-addr", DockerCluster.address(1));
        String token = cluster.daemon(1).docker("swarm", "join-token", "-q", "manager");
        cluster.daemon(2)
                .docker(
                        "swarm",
                        "join",
                        "--token",
                        token,
                        "--advertise-addr",
                        DockerCluster.address(2),
                        DockerCluster.address(1) + ":2377");
        awaitPoll(cluster, 1, snapshot -> countReachableManagers(snapshot) == 2);
        awaitPoll(cluster, 2, snapshot -> countReachableManagers(snapshot) == 2);
        return cluster.poll(2).nodeId().orElseThrow();
    }

    private void force(DockerCluster cluster, int number) throws IOException, InterruptedException {
        cluster.daemon(number)
                .docker("swarm", "init", "--force-new-cluster", "--advertise-addr", DockerCluster.address(number));
        awaitPoll(cluster, number, SwarmSnapshot::selfIsLeader);
    }

    private void disconnectSecondAndForceFirst(DockerCluster cluster) throws IOException, InterruptedException {
        cluster.disconnect(2);
        awaitPoll(
                cluster,
                1,
                snapshot -> countReachableManagers(snapshot) < 2 || snapshot.state() != SwarmState.HAS_LEADER);
        force(cluster, 1);
    }

    /**
     * Runs both agents until they have persisted the node ID of host 2, and host 2 has saved the join tokens. Then
     * stops them.
     */
    private void runAgentsUntilStateIsSaved(DockerCluster cluster, String secondNodeId) {
        try (Agent one = startAgent(cluster.daemon(1), 1, NoPeers.INSTANCE);
                Agent two = startAgent(cluster.daemon(2), 2, NoPeers.INSTANCE)) {
            awaitPlan(one, plan -> plan.reasonLabel().equals("nothing-to-repair"));
            awaitPlan(two, plan -> plan.reasonLabel().equals("nothing-to-repair"));
            await().atMost(DockerProcess.LIMIT)
                    .ignoreExceptions()
                    .untilAsserted(
                            () -> assertThat(Files.getPosixFilePermissions(directory.resolve("state2/join-tokens")))
                                    .isEqualTo(PosixFilePermissions.fromString("rw-------")));
            for (String file : List.of("state1/memory.json", "state2/memory.json")) {
                await().atMost(DockerProcess.LIMIT)
                        .untilAsserted(() ->
                                assertThat(directory.resolve(file)).content().contains(secondNodeId));
            }
        }
    }

    private void awaitRejoin(DockerCluster cluster, Pair agents, String formerNodeId) {
        awaitRejoin(cluster, agents, formerNodeId, List.of(Result.SUCCESS)::equals);
    }

    /**
     * Waits until host 2 is a manager again under a new node ID, and verifies that it left once and journaled no
     * token.
     */
    private void awaitRejoin(
            DockerCluster cluster, Pair agents, String formerNodeId, Predicate<List<? extends Result>> joinResults) {
        await().atMost(DockerProcess.LIMIT)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> assertThat(countReachableManagers(cluster.poll(1)))
                        .as(
                                "%s %s %s",
                                agents.one().plans(),
                                cluster.poll(2),
                                agents.two().plans())
                        .isEqualTo(2));
        // The leader lists the new manager before the join request returns.
        await().atMost(DockerProcess.LIMIT)
                .untilAsserted(
                        () -> assertThat(agents.two().results(Action.JOIN)).matches(joinResults));
        assertThat(agents.two().results(Action.LEAVE)).containsExactly(Result.SUCCESS);
        assertThat(directory.resolve("state2").resolve(Journal.FILE))
                .content()
                .contains("join")
                .doesNotContain("SWMTKN");
        assertThat(cluster.poll(2).nodeId().orElseThrow()).isNotEqualTo(formerNodeId);
    }

    /**
     * Without a leader, host 2 cannot list what it would lose by leaving. It therefore leaves only with
     * {@code rejoin = force}.
     */
    @Test
    @Tag("soak")
    void keepsLeaderlessStateUntilRejoinIsForced() throws Exception {
        clock = new FastClock();
        try (DockerCluster cluster = DockerCluster.start(2, directory)) {
            String formerNodeId = createTwoManagerSwarm(cluster);
            cluster.daemon(2).docker("node", "update", "--availability", "drain", formerNodeId);
            runAgentsUntilStateIsSaved(cluster, formerNodeId);
            disconnectSecondAndForceFirst(cluster);
            // The node is not demoted first, because after a forced recovery Docker refuses to demote a node that is
            // not in Raft.
            cluster.daemon(1).docker("node", "rm", "--force", formerNodeId);
            cluster.reconnect(2);
            try (Pair agents = startConnectedAgents(cluster, EPOCH_1, StateVersion.INITIAL)) {
                Agent two = agents.two();
                awaitPlan(two, plan -> plan.reasonLabel().equals("inventory-unknown"));
                assertThat(two.results(Action.LEAVE)).isEmpty();
                two.loop().submit(new Observation.ConfigReloaded(withForcedRejoin()));
                awaitRejoin(cluster, agents, formerNodeId);
                // The old node entry is gone, so the join request itself must have restored the availability.
                assertThat(cluster.poll(2).self().orElseThrow().availability()).isEqualTo(Availability.DRAIN);
            }
        }
    }

    /**
     * Starts a standalone container on an overlay network. Docker detaches such a container permanently when its
     * node leaves.
     */
    private void startProxyOnOverlay(DockerProcess daemon) throws IOException, InterruptedException {
        String image = directory.resolve("busybox.tar").toString();
        DockerProcess.archiveBusybox(image);
        daemon.docker("import", image, "busybox");
        daemon.docker("network", "create", "--driver", "overlay", "--attachable", "web");
        daemon.docker(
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

    /** The leader lists host 2 as a manager, but cannot add it to Raft while a firewall blocks its Raft port. */
    @Test
    @Tag("soak")
    void rejoinsManagerThatIsListedButNotInRaft() throws Exception {
        clock = new FastClock();
        try (DockerCluster cluster = DockerCluster.start(2, directory)) {
            String formerNodeId = createTwoManagerSwarm(cluster);
            runAgentsUntilStateIsSaved(cluster, formerNodeId);
            disconnectSecondAndForceFirst(cluster);
            String kept = cluster.daemon(1).docker("network", "create", "--driver", "overlay", "kept");
            cluster.closeSwarmPort(2);
            cluster.reconnect(2);
            try (Pair agents = startConnectedAgents(cluster, EPOCH_1, StateVersion.INITIAL)) {
                Agent two = agents.two();
                // The agent first waits for a grace period, in which Docker may recover by itself.
                awaitPlan(
                        two,
                        plan -> plan.reasonLabel().equals("grace")
                                && plan.explanation().contains("it is not a Raft member"));
                // While the port is blocked, neither Docker's own retries nor a new join succeed.
                awaitPlan(
                        two,
                        plan -> plan.reasonLabel().equals("backoff")
                                && two.results(Action.JOIN).contains(Result.FAILURE));
                cluster.openSwarmPort(2);
                awaitRejoin(
                        cluster,
                        agents,
                        formerNodeId,
                        joinResults -> Collections.frequency(joinResults, Result.SUCCESS) == 1
                                && joinResults.contains(Result.FAILURE));
                // The agents remove the old node entry, and the entry that the failed join left.
                await().atMost(Duration.ofMinutes(6))
                        .pollInterval(Duration.ofSeconds(2))
                        .untilAsserted(() -> assertThat(cluster.poll(1).nodes())
                                .allMatch(node -> node.manager().isPresent()));
            }
            assertThat(cluster.daemon(1).docker("network", "ls", "-q", "--no-trunc"))
                    .contains(kept);
        }
    }

    /**
     * Both hosts force a new cluster, which causes a split-brain. Host 2 has the older state, but must not leave while
     * it has an object that host 1 lacks.
     */
    @Test
    @Tag("soak")
    void rejoinsOlderSideOfSplitOnceNothingWouldBeLost() throws Exception {
        clock = new FastClock();
        try (DockerCluster cluster = DockerCluster.start(2, directory)) {
            String formerNodeId = createTwoManagerSwarm(cluster);
            startProxyOnOverlay(cluster.daemon(2));
            runAgentsUntilStateIsSaved(cluster, formerNodeId);
            cluster.disconnect(2);
            force(cluster, 2);
            force(cluster, 1);
            String extra = cluster.daemon(2).docker("network", "create", "--driver", "overlay", "extra");
            cluster.reconnect(2);
            try (Pair agents = startConnectedAgents(cluster, EPOCH_2, StateVersion.INITIAL)) {
                Agent two = agents.two();

                // The network "extra" exists only on host 2, and blocks the rejoin until it is removed.
                awaitPlan(
                        two,
                        plan -> plan.reasonLabel().equals("objects-would-be-lost")
                                && plan.explanation().contains("network extra"));
                assertThat(cluster.daemon(2).docker("network", "ls", "-q", "--no-trunc"))
                        .contains(extra);
                cluster.daemon(2).docker("network", "rm", "extra");
                awaitRejoin(cluster, agents, formerNodeId);
                // The agent has reattached the standalone container, so its network alias resolves again.
                await().atMost(DockerProcess.LIMIT)
                        .untilAsserted(() -> assertThat(two.results(Action.ATTACH))
                                .as(() -> two.loop().world().history().executed(Action.ATTACH) + " " + two.plans())
                                .contains(Result.SUCCESS));
                await().atMost(DockerProcess.LIMIT)
                        .ignoreExceptions()
                        .untilAsserted(() -> assertThat(cluster.daemon(2)
                                        .docker("exec", "proxy", "/busybox", "nslookup", "-type=a", "front"))
                                .contains("Name:"));
            }
        }
    }
}
