package dev.holdfast.agent.track;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.agent.Fixtures;
import dev.holdfast.agent.config.ConfigFixtures;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.config.NotifyConfig;
import dev.holdfast.agent.config.TrackConfig;
import dev.holdfast.agent.config.TrackConfig.SwarmTracking;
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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What a look at the Swarm makes of a virtual router. */
@Timeout(60)
class SwarmProbeTest {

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
        "ready,        active, well",
        "ready,        pause,  well",
        "ready,        drain,  ill",
        "down,         active, ill",
        "disconnected, active, ill",
        "unknown,      active, well",
    })
    void theLeadersWordOnThisNodeCounts(String state, String availability, String wanted) {
        SwarmSnapshot seen = poll(1, SwarmState.HAS_LEADER, null, me(state, availability, false), other(true));
        assertThat(verdict(SwarmProbe.health(
                        new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false), SwarmTracking.ON)))
                .isEqualTo(wanted);
    }

    @ParameterizedTest
    @CsvSource({
        "DOCKER_DOWN, NOT_RUNNING,       ill",
        "DOCKER_DOWN, NO_ANSWER,         ill",
        "DOCKER_DOWN, PERMISSION_DENIED, unknown",
        "DOCKER_DOWN, NOT_UNDERSTOOD,    unknown",
        "INACTIVE,    ,                  ill",
        "LOCKED,      ,                  ill",
        "BROKEN,      ,                  ill",
        "STARTING,    ,                  unknown",
        "ELECTING,    ,                  unknown",
        "NO_LEADER,   ,                  well",
        "WORKER,      ,                  well",
        "HAS_LEADER,  ,                  ill",
    })
    void theStateCounts(SwarmState state, @Nullable ConnectionFault fault, String wanted) {
        // With a leader that names no node at all: this one was removed.
        SwarmSnapshot seen = poll(1, state, fault);
        assertThat(verdict(SwarmProbe.health(
                        new LatestSwarmSnapshot.Poll(seen, false, () -> false, () -> false), SwarmTracking.ON)))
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
        assertThat(verdict(SwarmProbe.lostAddress(poll, Set.of(), host))).isEqualTo(wanted);
        assertThat(SwarmProbe.lostAddress(poll, Set.of(InetAddress.ofLiteral("10.0.0.1")), host))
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

        assertThat(verdict(SwarmProbe.health(before, SwarmTracking.AUTO))).isEqualTo("well");
        assertThat(SwarmProbe.whileWaiting(before, SwarmTracking.AUTO)).isEmpty();
        assertThat(SwarmProbe.health(besideASwarm, SwarmTracking.AUTO).map(ProbeResult::value))
                .contains(SwarmProbe.IN_DOUBT);
        assertThat(verdict(SwarmProbe.health(after, SwarmTracking.AUTO))).isEqualTo("ill");
        assertThat(verdict(SwarmProbe.health(before, SwarmTracking.ON))).isEqualTo("ill");
    }

    /** An instance of priority 100 that follows a Swarm. */
    private static final class Followed implements AutoCloseable {
        private volatile boolean isInDoubt;
        private final LatestSwarmSnapshot polls = new LatestSwarmSnapshot(() -> false, () -> isInDoubt);
        private final Trackers trackers = new Trackers((_, _) -> {}, polls);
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
        assertThat(verdict(SwarmProbe.whileWaiting(poll, SwarmTracking.ON))).isEqualTo(wanted);
    }
}
