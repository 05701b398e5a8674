package dev.holdfast.agent.track;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.agent.Fixtures;
import dev.holdfast.agent.config.ConfigFixtures;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.config.NotifyConfig;
import dev.holdfast.agent.config.TrackConfig;
import dev.holdfast.agent.config.TrackConfig.SwarmTracking;
import dev.holdfast.agent.config.TrackConfig.SwarmTracking.Condition;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.policy.EffectivePriority;
import java.net.InetAddress;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** What a look at the Swarm makes of a virtual router. */
@Timeout(60)
class SwarmProbeTest {
    private static final Set<Condition> ALL = EnumSet.allOf(Condition.class);

    private static SwarmTracking tracking(Set<Condition> require, int weight, int leaderWeight, Integer... ports) {
        return new SwarmTracking(require, List.of(ports), 2, 3, weight, leaderWeight, false);
    }

    private static SwarmSnapshot poll(
            long nanos, SwarmState state, @Nullable ConnectionFault fault, SwarmNode... nodes) {
        List<Manager> managers = List.of(nodes).stream()
                .map(SwarmNode::manager)
                .filter(manager -> manager != null)
                .toList();
        return new SwarmSnapshot(
                state,
                "said so",
                fault,
                "me",
                "10.0.0.1",
                managers,
                List.of(nodes),
                null,
                nanos,
                EngineFault.NONE,
                SwarmSnapshot.LocalState.OTHER);
    }

    private static SwarmNode me(String state, String availability, boolean leader) {
        return new SwarmNode(
                "me",
                "a",
                "manager",
                availability,
                state,
                "10.0.0.1",
                7,
                Set.of(),
                new Manager("me", "a", null, "", leader),
                SwarmNode.Traits.NONE);
    }

    private static SwarmNode other(boolean leader) {
        return new SwarmNode(
                "other",
                "b",
                "manager",
                "active",
                "ready",
                "10.0.0.2",
                7,
                Set.of(),
                new Manager("other", "b", null, "", leader),
                SwarmNode.Traits.NONE);
    }

    private static String verdict(Optional<ProbeResult> reading) {
        return reading.map(r -> r.success() ? "well" : "ill").orElse("unknown");
    }

    @ParameterizedTest
    @CsvSource({
        "ready,        active, well,    well",
        "ready,        pause,  well,    well",
        "ready,        drain,  ill,     ill",
        "down,         active, ill,     ill",
        "disconnected, active, ill,     ill",
        "unknown,      active, well,    well",
    })
    void theLeadersWordOnThisNodeCounts(String state, String availability, String on, String all) {
        SwarmSnapshot seen = poll(1, SwarmState.HAS_LEADER, null, me(state, availability, false), other(true));
        assertThat(verdict(SwarmProbe.health(
                        new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false),
                        SwarmTracking.ON,
                        _ -> false)))
                .isEqualTo(on);
        assertThat(verdict(SwarmProbe.health(
                        new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false),
                        tracking(ALL, -50, 0),
                        _ -> false)))
                .isEqualTo(all);
        assertThat(verdict(SwarmProbe.health(
                        new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false),
                        tracking(Set.of(Condition.DOCKER), 0, 0),
                        _ -> false)))
                .isEqualTo("well");
    }

    @ParameterizedTest
    @CsvSource({
        "DOCKER_DOWN, NOT_RUNNING,       ill,     ill",
        "DOCKER_DOWN, NO_ANSWER,         ill,     ill",
        "DOCKER_DOWN, PERMISSION_DENIED, unknown, unknown",
        "DOCKER_DOWN, NOT_UNDERSTOOD,    unknown, unknown",
        "INACTIVE,    ,                  ill,     ill",
        "LOCKED,      ,                  ill,     ill",
        "BROKEN,      ,                  ill,     ill",
        "STARTING,    ,                  unknown, unknown",
        "ELECTING,    ,                  unknown, unknown",
        "NO_LEADER,   ,                  well,    ill",
        "WORKER,      ,                  well,    ill",
        "HAS_LEADER,  ,                  ill,     ill",
    })
    void theStateCounts(SwarmState state, @Nullable ConnectionFault fault, String on, String all) {
        // With a leader that names no node at all: this one was removed.
        SwarmSnapshot seen = poll(1, state, fault);
        assertThat(verdict(SwarmProbe.health(
                        new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false),
                        SwarmTracking.ON,
                        _ -> true)))
                .isEqualTo(on);
        assertThat(verdict(SwarmProbe.health(
                        new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false),
                        tracking(ALL, -50, 0),
                        _ -> true)))
                .isEqualTo(all);
    }

    /** A host that returns after a heal has no leader for a minute, and runs no task yet. */
    @ParameterizedTest
    @CsvSource({"true, false, ill", "true, true, well", "false, false, well"})
    void aClosedPortCountsWithoutALeaderIfOthersCanHeal(boolean elsewhere, boolean open, String wanted) {
        var poll =
                new LatestSwarmSnapshot.Poll(poll(1, SwarmState.NO_LEADER, null), false, () -> elsewhere, () -> false);
        assertThat(verdict(SwarmProbe.health(poll, tracking(Set.of(Condition.DOCKER), 0, 0, 80), _ -> open)))
                .isEqualTo(wanted);
    }

    @ParameterizedTest
    @CsvSource({"10.0.0.21, true, ill", "10.0.0.21, false, unknown", "10.0.0.1, true, unknown"})
    void aHostWithANewAddressLeavesTheVirtualOneToOthers(String address, boolean elsewhere, String wanted) {
        InetAddress own = InetAddress.ofLiteral(address);
        LocalAddresses host = new LocalAddresses() {
            @Override
            public Set<InetAddress> current() {
                return Set.of(own);
            }

            @Override
            public Source sourceFor(InetAddress other) {
                return new Source("eth0", own);
            }
        };
        var poll =
                new LatestSwarmSnapshot.Poll(poll(1, SwarmState.NO_LEADER, null), false, () -> elsewhere, () -> false);
        assertThat(verdict(SwarmProbe.lostAddress(poll, SwarmTracking.ON, Set.of(), host)))
                .isEqualTo(wanted);
        assertThat(SwarmProbe.lostAddress(poll, SwarmTracking.ON, Set.of(InetAddress.ofLiteral("10.0.0.1")), host))
                .as("the Swarm knows it by the virtual address")
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource({"INACTIVE,", "DOCKER_DOWN, NOT_RUNNING", "DOCKER_DOWN, NO_ANSWER"})
    void autoCountsFromTheFirstSwarm(SwarmState state, ConnectionFault fault) {
        SwarmSnapshot seen = poll(1, state, fault);
        var before = new LatestSwarmSnapshot.Poll(seen, true, () -> false, () -> false);
        var besideASwarm = new LatestSwarmSnapshot.Poll(seen, true, () -> true, () -> false);
        var after = new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false);

        assertThat(verdict(SwarmProbe.health(before, SwarmTracking.AUTO, _ -> false)))
                .isEqualTo("well");
        assertThat(SwarmProbe.whileWaiting(before, SwarmTracking.AUTO, _ -> false))
                .isEmpty();
        assertThat(SwarmProbe.health(besideASwarm, SwarmTracking.AUTO, _ -> false)
                        .map(ProbeResult::value))
                .contains(SwarmProbe.IN_DOUBT);
        assertThat(verdict(SwarmProbe.health(after, SwarmTracking.AUTO, _ -> false)))
                .isEqualTo("ill");
        assertThat(verdict(SwarmProbe.health(before, SwarmTracking.ON, _ -> false)))
                .isEqualTo("ill");
    }

    @ParameterizedTest
    @EnumSource(SwarmState.class)
    void aSilentPortCountsOnlyWhereTheSwarmCanHelpIt(SwarmState state) {
        SwarmSnapshot seen = poll(1, state, null, me("ready", "active", false), other(true));
        SwarmTracking tracking = tracking(Set.of(Condition.DOCKER), 0, 0, 80, 443);
        String verdict = verdict(SwarmProbe.health(
                new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false), tracking, port -> port == 80));
        assertThat(verdict)
                .isEqualTo(
                        switch (state) {
                            case HAS_LEADER, WORKER -> "ill";
                            case NO_LEADER -> "well";
                            case DOCKER_DOWN, INACTIVE, LOCKED, STARTING, ELECTING, BROKEN -> "unknown";
                        });
    }

    @Test
    void theLeaderIsToldFromTheOthersAndTheLastOneStaysItWithoutAnother() {
        assertThat(verdict(SwarmProbe.leader(
                        poll(1, SwarmState.HAS_LEADER, null, me("ready", "active", true), other(false)))))
                .isEqualTo("well");
        assertThat(verdict(SwarmProbe.leader(
                        poll(1, SwarmState.HAS_LEADER, null, me("ready", "active", false), other(true)))))
                .isEqualTo("ill");
        assertThat(verdict(SwarmProbe.leader(poll(1, SwarmState.NO_LEADER, null))))
                .isEqualTo("unknown");
        assertThat(verdict(SwarmProbe.leader(poll(1, SwarmState.ELECTING, null))))
                .isEqualTo("unknown");
        assertThat(verdict(SwarmProbe.leader(poll(1, SwarmState.WORKER, null)))).isEqualTo("ill");
    }

    /** An instance of priority 100 that follows a Swarm. */
    private static final class Followed implements AutoCloseable {
        private volatile boolean isInDoubt;
        private final LatestSwarmSnapshot polls = new LatestSwarmSnapshot(() -> false, () -> isInDoubt);
        private final Trackers trackers = new Trackers((_, _) -> {}, polls, () -> false);
        private long nanos;

        Followed(SwarmTracking tracking) {
            TrackConfig track =
                    new TrackConfig(List.of(), List.of(), List.of(), List.of(), List.of(), Optional.of(tracking));
            trackers.apply(ConfigFixtures.vrrp(
                    List.of(new InstanceConfig(Fixtures.spec("VI_1", 51, 100), track, NotifyConfig.NONE)), List.of()));
        }

        /** Shows the same again and again, until that comes of it. */
        void seeUntil(EffectivePriority wanted, SwarmState state, SwarmNode... nodes) {
            await().until(() -> {
                polls.polled(poll(++nanos, state, null, nodes), true);
                return trackers.effective("VI_1", 100).equals(wanted);
            });
        }

        @Override
        public void close() {
            trackers.close();
        }
    }

    private static EffectivePriority priority(int priority) {
        return new EffectivePriority(priority, List.of());
    }

    private static EffectivePriority fault() {
        return new EffectivePriority(100, List.of("swarm health"));
    }

    @Test
    void whatWasHeldAgainstAHostIsForgottenOnceTheSwarmHasNoLeaderSoThatSomebodyCanHeal() {
        try (Followed host = new Followed(SwarmTracking.ON)) {
            host.seeUntil(fault(), SwarmState.HAS_LEADER, me("down", "active", false), other(true));
            host.seeUntil(priority(100), SwarmState.NO_LEADER);
        }
        try (Followed host = new Followed(tracking(Set.of(Condition.DOCKER, Condition.READY), 0, 0, 1))) {
            // Nobody listens on port 1.
            host.seeUntil(fault(), SwarmState.HAS_LEADER, me("ready", "active", false), other(true));
            host.seeUntil(priority(100), SwarmState.NO_LEADER);
        }
    }

    /** It is no fault: the host must still take over when the MASTER dies. */
    @Test
    void aHostThatReturnsAfterAHealDoesNotPreemptUntilItIsInTheSwarm() {
        try (Followed host = new Followed(SwarmTracking.ON)) {
            host.seeUntil(priority(100), SwarmState.NO_LEADER);
            host.isInDoubt = true;
            host.seeUntil(new EffectivePriority(100, List.of(), true), SwarmState.NO_LEADER);
            host.seeUntil(priority(100), SwarmState.WORKER);
        }
    }

    /** An engine that starts accepts a request, and answers it ten seconds later. */
    @Test
    void anEngineThatRestartsIsDownWithoutAnotherAnswer() {
        try (Followed host = new Followed(SwarmTracking.ON)) {
            host.seeUntil(priority(100), SwarmState.HAS_LEADER, me("ready", "active", true));
            host.polls.polled(poll(++host.nanos, SwarmState.DOCKER_DOWN, ConnectionFault.NOT_RUNNING), true);
            await().atMost(Duration.ofSeconds(30))
                    .until(() -> host.trackers.effective("VI_1", 100).equals(fault()));
        }
    }

    /** Each request takes half a minute to time out. Without another host that can serve, a slow engine is the best there is. */
    @ParameterizedTest
    @CsvSource({"true, ill", "false, unknown"})
    void anEngineThatHangsAgainIsDownIfOthersCanServe(boolean elsewhere, String wanted) {
        var poll = new LatestSwarmSnapshot.Poll(
                poll(1, SwarmState.DOCKER_DOWN, ConnectionFault.NO_ANSWER), false, () -> elsewhere, () -> false);
        assertThat(verdict(SwarmProbe.whileWaiting(poll, SwarmTracking.ON, _ -> true)))
                .isEqualTo(wanted);
    }

    /** A MASTER's own force closes its ports too, and keeps the agent from polling. */
    @ParameterizedTest
    @CsvSource({"true, false, ill", "true, true, unknown", "false, false, unknown"})
    void aClosedPortCountsWhileTheEngineIsBusyIfOthersCanServe(boolean elsewhere, boolean open, String wanted) {
        var poll =
                new LatestSwarmSnapshot.Poll(poll(1, SwarmState.HAS_LEADER, null), false, () -> elsewhere, () -> false);
        assertThat(verdict(SwarmProbe.whileWaiting(poll, tracking(Set.of(Condition.DOCKER), 0, 0, 80), _ -> open)))
                .isEqualTo(wanted);
    }

    @Test
    void aLostLeaderIsAWeightAtMost() {
        try (Followed host = new Followed(tracking(ALL, -50, 0))) {
            host.seeUntil(priority(50), SwarmState.NO_LEADER);
            host.seeUntil(priority(100), SwarmState.HAS_LEADER, me("ready", "active", false), other(true));
            host.seeUntil(priority(50), SwarmState.HAS_LEADER, me("ready", "drain", false), other(true));
        }
    }

    @Test
    void theLeaderWeighsMore() {
        try (Followed host = new Followed(tracking(Set.of(Condition.DOCKER), 0, 10))) {
            host.seeUntil(priority(110), SwarmState.HAS_LEADER, me("ready", "active", true), other(false));
            host.seeUntil(priority(100), SwarmState.HAS_LEADER, me("ready", "active", false), other(true));
        }
    }
}
