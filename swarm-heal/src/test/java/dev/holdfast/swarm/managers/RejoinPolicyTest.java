package dev.holdfast.swarm.managers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.SwarmObjects;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.ManagersConfig.RejoinMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.managers.RejoinPolicy.OwnNode;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/** Which node leaves and joins again, and which is left alone. */
class RejoinPolicyTest {

    private static final long NOW = Long.MIN_VALUE + 5;
    private static final OwnNode MANAGER = new OwnNode("c1", "n1", "10.0.0.1", 2377, true, 0, null, null);
    private static final OwnNode WORKER = new OwnNode("c1", "n1", "10.0.0.1", 2377, false, 0, null, null);
    private static final AdvertiseAddress USABLE = new AdvertiseAddress.Usable(InetAddress.ofLiteral("10.0.0.1"));

    /** What the tables vary; everything else is as it should be for a repair. */
    private static final class Given {
        RejoinMode mode = RejoinMode.AUTO;
        boolean channel = true;
        SwarmSnapshot poll;
        OwnNode own = MANAGER;
        StateVersion mine = StateVersion.NONE;
        long theirEpoch;
        String theirLeader = "n2";
        boolean shared;

        @Nullable
        NodeStatus standing;

        Duration since = RejoinPolicy.GRACE;
        boolean moved;

        @Nullable
        List<SwarmObjects.Item> lost = List.of();

        AdvertiseAddress advertise = USABLE;
        int repairs;

        Given(SwarmState state, NodeStatus.@Nullable Kind kind) {
            poll = state == SwarmState.HAS_LEADER ? Looks.poll(NOW, Looks.manager(1)) : Looks.poll(state, NOW);
            standing = kind == null ? null : new NodeStatus(kind, false);
        }

        String plan() {
            AgentReport report = new AgentReport(
                    "b",
                    true,
                    SwarmState.HAS_LEADER,
                    0,
                    "n2",
                    "10.0.0.2",
                    "c1",
                    theirLeader,
                    new StateVersion(theirEpoch, 0),
                    false,
                    null);
            Plan plan = RejoinPolicy.decide(new RejoinPolicy.Inputs(
                    mode,
                    channel,
                    poll,
                    own,
                    mine,
                    standing == null ? null : new RejoinPolicy.Survivor(report, standing, shared),
                    NOW - since.toNanos(),
                    moved,
                    lost,
                    advertise,
                    repairs,
                    NOW));
            return plan.kind() + " " + plan.reasonLabel();
        }
    }

    static Stream<Arguments> standings() {
        return Stream.of(
                arguments(SwarmState.WORKER, NodeStatus.Kind.LIMBO, "leave limbo"),
                arguments(SwarmState.WORKER, NodeStatus.Kind.ABSENT, "nothing-to-do on-purpose"),
                // Only the API makes a worker of a manager.
                arguments(SwarmState.WORKER, NodeStatus.Kind.WORKER, "nothing-to-do on-purpose"),
                arguments(SwarmState.WORKER, NodeStatus.Kind.REACHABLE, "nothing-to-do leader-reaches-it"),
                // Raft counts it, and it may be about to come back.
                arguments(SwarmState.WORKER, NodeStatus.Kind.UNREACHABLE, "wait grace"),
                // The measured one: "can't initialize raft node", for ever.
                arguments(SwarmState.BROKEN, NodeStatus.Kind.UNREACHABLE, "leave error"),
                arguments(SwarmState.BROKEN, NodeStatus.Kind.LIMBO, "leave error"),
                arguments(SwarmState.BROKEN, NodeStatus.Kind.ABSENT, "nothing-to-do on-purpose"),
                // An error alone is no ground.
                arguments(SwarmState.BROKEN, NodeStatus.Kind.REACHABLE, "nothing-to-do leader-reaches-it"),
                arguments(SwarmState.BROKEN, NodeStatus.Kind.WORKER, "nothing-to-do on-purpose"),
                arguments(SwarmState.BROKEN, null, "refuse no-survivor"),
                arguments(SwarmState.WORKER, null, "refuse no-survivor"),
                arguments(SwarmState.NO_LEADER, NodeStatus.Kind.ABSENT, "nothing-to-do engine-not-ready"),
                arguments(SwarmState.NO_LEADER, NodeStatus.Kind.LIMBO, "nothing-to-do engine-not-ready"),
                arguments(SwarmState.NO_LEADER, NodeStatus.Kind.UNREACHABLE, "nothing-to-do engine-not-ready"),
                arguments(SwarmState.NO_LEADER, null, "nothing-to-do engine-not-ready"),
                arguments(SwarmState.HAS_LEADER, null, "nothing-to-do as-it-should-be"),
                // Two leaders, and nobody knows which copy is the newer.
                arguments(SwarmState.HAS_LEADER, NodeStatus.Kind.UNREACHABLE, "refuse forks-of-equal-age"),
                arguments(SwarmState.INACTIVE, NodeStatus.Kind.ABSENT, "nothing-to-do on-purpose"),
                arguments(SwarmState.LOCKED, NodeStatus.Kind.ABSENT, "nothing-to-do engine-not-ready"),
                arguments(SwarmState.DOCKER_DOWN, NodeStatus.Kind.ABSENT, "nothing-to-do engine-not-ready"),
                arguments(SwarmState.STARTING, NodeStatus.Kind.ABSENT, "nothing-to-do engine-not-ready"));
    }

    @ParameterizedTest
    @MethodSource("standings")
    void afterTwoMinutes(SwarmState state, NodeStatus.@Nullable Kind kind, String plan) {
        assertThat(new Given(state, kind).plan()).isEqualTo(plan);
    }

    @ParameterizedTest
    @MethodSource("standings")
    void beforeThatNobodyLeaves(SwarmState state, NodeStatus.@Nullable Kind kind, String plan) {
        Given given = new Given(state, kind);
        given.since = RejoinPolicy.GRACE.minusNanos(1);
        assertThat(given.plan()).isEqualTo(plan.startsWith("leave") ? "wait grace" : plan);
    }

    @ParameterizedTest
    @EnumSource(SwarmState.class)
    void aWorkerNeverLeaves(SwarmState state) {
        for (NodeStatus.Kind kind : NodeStatus.Kind.values()) {
            Given given = new Given(state, kind);
            given.own = WORKER;
            assertThat(given.plan()).doesNotStartWith("leave");
        }
    }

    @Test
    void whoeverWasDemotedAndRemovedOnPurposeStaysOut() {
        for (SwarmState state : List.of(SwarmState.WORKER, SwarmState.BROKEN, SwarmState.NO_LEADER)) {
            Given given = new Given(state, NodeStatus.Kind.ABSENT);
            given.standing = new NodeStatus(NodeStatus.Kind.ABSENT, true);
            assertThat(given.plan()).startsWith("nothing-to-do");
        }
    }

    @Test
    void withoutAChannelNobodyLeaves() {
        Given given = new Given(SwarmState.WORKER, null);
        given.channel = false;
        assertThat(given.plan()).isEqualTo("refuse peer-channel-missing");
    }

    /** As with an expired certificate or damaged files: its agent knows which node it was. */
    @ParameterizedTest
    @CsvSource({
        "UNREACHABLE, leave error",
        "LIMBO, leave error",
        "REACHABLE, nothing-to-do leader-reaches-it",
        "WORKER, nothing-to-do on-purpose",
        ", refuse zombie"
    })
    void anEngineInErrorWithoutAnIdComesBackWhereAnotherManagerLeads(NodeStatus.@Nullable Kind kind, String plan) {
        Given given = new Given(SwarmState.BROKEN, kind);
        given.poll = new SwarmSnapshot(SwarmState.BROKEN, "", null, "", "", List.of(), List.of(), null, NOW);
        assertThat(given.plan()).isEqualTo(plan);
    }

    @ParameterizedTest
    @CsvSource({
        "0, 0, UNREACHABLE, leave address-changed",
        "0, 0, LIMBO, leave address-changed",
        "0, 0, REACHABLE, nothing-to-do as-it-should-be",
        "0, 0, WORKER, nothing-to-do engine-not-ready",
        "1, 0, UNREACHABLE, nothing-to-do engine-not-ready",
        "0, 1, UNREACHABLE, leave stale-fork"
    })
    void aHostWithANewAddressComesBackWithIt(long mine, long theirs, NodeStatus.Kind kind, String plan) {
        Given given = new Given(SwarmState.NO_LEADER, kind);
        given.moved = true;
        given.since = RejoinPolicy.ADDRESS_GRACE;
        given.mine = new StateVersion(mine, 0);
        given.theirEpoch = theirs;
        assertThat(given.plan()).isEqualTo(plan);
    }

    /** The one with the older copy leaves, and the one with the newer does not. */
    @ParameterizedTest
    @CsvSource({
        "HAS_LEADER, 0, 1, UNREACHABLE, leave stale-fork",
        "HAS_LEADER, 1, 0, UNREACHABLE, nothing-to-do as-it-should-be",
        "HAS_LEADER, 1, 1, ABSENT, refuse forks-of-equal-age",
        "HAS_LEADER, 0, 1, REACHABLE, nothing-to-do as-it-should-be",
        "NO_LEADER, 0, 1, UNREACHABLE, leave stale-fork",
        "ELECTING, 0, 1, ABSENT, leave stale-fork",
        "NO_LEADER, 2, 1, UNREACHABLE, nothing-to-do engine-not-ready"
    })
    void forks(SwarmState state, long mine, long theirs, NodeStatus.Kind kind, String plan) {
        Given given = new Given(state, kind);
        given.mine = new StateVersion(mine, 0);
        given.theirEpoch = theirs;
        assertThat(given.plan()).isEqualTo(plan);
    }

    @Test
    void aForkThatHoldsSomethingIsKeptUnlessToldOtherwise() {
        Given given = new Given(SwarmState.HAS_LEADER, NodeStatus.Kind.UNREACHABLE);
        given.theirEpoch = 1;
        given.lost = List.of(new SwarmObjects.Item("service", "s1", "web", ""));
        assertThat(given.plan()).isEqualTo("refuse would-be-lost");
        given.lost = null;
        assertThat(given.plan()).isEqualTo("refuse inventory-unknown");
        given.mode = RejoinMode.FORCE;
        assertThat(given.plan()).isEqualTo("leave stale-fork");
    }

    /** This node is n1. */
    @ParameterizedTest
    @CsvSource({
        "1, n0, false, LIMBO, leave second-fork",
        "1, n0, false, ABSENT, leave second-fork",
        "1, n2, true, LIMBO, leave second-fork",
        "1, n2, false, LIMBO, refuse forks-of-equal-age",
        "1, n0, true, UNREACHABLE, refuse forks-of-equal-age",
        "0, n0, true, LIMBO, refuse forks-of-equal-age"
    })
    void ofTwoForksOfEqualAgeOneYields(long epoch, String leader, boolean shared, NodeStatus.Kind kind, String plan) {
        Given given = new Given(SwarmState.HAS_LEADER, kind);
        given.mine = new StateVersion(epoch, 0);
        given.theirEpoch = epoch;
        given.theirLeader = leader;
        given.shared = shared;
        assertThat(given.plan()).isEqualTo(plan);

        given.mode = RejoinMode.FORCE;
        given.lost = List.of(new SwarmObjects.Item("service", "s1", "web", ""));
        assertThat(given.plan()).isEqualTo("refuse forks-of-equal-age");
        given.lost = List.of();
        given.poll = Looks.poll(NOW, Looks.manager(1), Looks.manager(3));
        assertThat(given.plan()).isEqualTo("refuse forks-of-equal-age");
    }

    @Test
    void aForkWithMoreManagersIsKept() {
        Given given = new Given(SwarmState.HAS_LEADER, NodeStatus.Kind.UNREACHABLE);
        given.theirEpoch = 1;
        given.poll = Looks.poll(NOW, Looks.manager(1), Looks.manager(3), Looks.manager(4));
        assertThat(given.plan()).isEqualTo("refuse fork-is-a-quorum");
    }

    @Test
    void whatStopsARepairIsNamed() {
        Given off = new Given(SwarmState.WORKER, NodeStatus.Kind.LIMBO);
        off.mode = RejoinMode.OFF;
        assertThat(off.plan()).isEqualTo("refuse rejoin-off");
        Given often = new Given(SwarmState.WORKER, NodeStatus.Kind.LIMBO);
        often.repairs = RejoinPolicy.MAX_REPAIRS;
        assertThat(often.plan()).isEqualTo("refuse too-many-repairs");
        Given vip = new Given(SwarmState.WORKER, NodeStatus.Kind.LIMBO);
        vip.advertise = new AdvertiseAddress.Unusable(Reason.ADVERTISE_ADDRESS_IS_VIP, "10.0.0.70");
        assertThat(vip.plan()).isEqualTo("refuse advertise-address-unknown");
    }
}
