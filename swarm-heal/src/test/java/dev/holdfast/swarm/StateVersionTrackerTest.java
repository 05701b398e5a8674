package dev.holdfast.swarm;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.promise.PromiseStore;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** How new this node's copy is, by the word of the agent beside the leader. */
class StateVersionTrackerTest {

    private static Peers.Heard besideTheLeader(String agent, long epoch) {
        return new Peers.Heard(
                new AgentReport(
                        agent,
                        false,
                        SwarmState.HAS_LEADER,
                        0,
                        "m2",
                        "10.0.0.2",
                        Swarms.CLUSTER.id(),
                        "m2",
                        new StateVersion(epoch, 0),
                        false,
                        null),
                0);
    }

    /** An epoch that runs ahead would let two sides force. */
    @Test
    void oneThatOnlySaysItIsBesideTheLeaderMakesNoCopyNewer() {
        MemoryFiles folder = new MemoryFiles();
        StateVersionTracker keeper = new StateVersionTracker(folder, new PromiseStore(folder, HealClock.system()), 0);
        List<Manager> managers = Swarms.managers(3, 2);
        SwarmSnapshot seen = new SwarmSnapshot(
                SwarmState.HAS_LEADER, "", null, "m1", "10.0.0.1", managers, Swarms.nodes(managers), Swarms.CLUSTER, 1);
        keeper.polled(seen, 1, heard(besideTheLeader("a-liar", 1000)));
        assertThat(keeper.stateVersion().epoch()).isZero();
        keeper.polled(seen, 1, heard(besideTheLeader("a-liar", 1000), besideTheLeader("b", 1)));
        assertThat(keeper.stateVersion().epoch()).isEqualTo(1);
    }

    /** An engine that stops says for some seconds that it is in no Swarm. */
    @Test
    void theVersionOutlastsAnEngineThatStopsButNotALeave() {
        MemoryFiles folder = new MemoryFiles();
        StateVersionTracker tracker = new StateVersionTracker(folder, new PromiseStore(folder, HealClock.system()), 0);
        List<Manager> managers = Swarms.managers(3, 2);
        Peers peers = heard(besideTheLeader("b", 1));
        tracker.polled(
                new SwarmSnapshot(
                        SwarmState.HAS_LEADER,
                        "",
                        null,
                        "m1",
                        "10.0.0.1",
                        managers,
                        Swarms.nodes(managers),
                        Swarms.CLUSTER,
                        1),
                1,
                peers);
        StateVersion known = tracker.stateVersion();

        tracker.polled(withoutNode(SwarmState.INACTIVE, 10), 1, peers);
        tracker.polled(withoutNode(SwarmState.DOCKER_DOWN, 20), 1, peers);
        tracker.polled(withoutNode(SwarmState.INACTIVE, 100), 1, peers);
        assertThat(tracker.stateVersion()).isEqualTo(known).isNotEqualTo(StateVersion.NONE);
        assertThat(tracker.clusterId()).isEqualTo(Swarms.CLUSTER.id());

        tracker.polled(withoutNode(SwarmState.INACTIVE, 160), 1, peers);
        assertThat(tracker.stateVersion()).isEqualTo(StateVersion.NONE);
    }

    private static SwarmSnapshot withoutNode(SwarmState state, int second) {
        long nanos = Duration.ofSeconds(second).toNanos();
        return new SwarmSnapshot(state, "", null, "", "", List.of(), List.of(), null, nanos);
    }

    /** The agent b is the one that is reached at the leader's address. */
    private static Peers heard(Peers.Heard... reports) {
        return new Peers() {
            @Override
            public int configured() {
                return 3;
            }

            @Override
            public List<Heard> heard() {
                return List.of(reports);
            }

            @Override
            public String agentAt(Endpoint manager) {
                return manager.equals(Swarms.endpoint(2)) ? "b" : "";
            }

            @Override
            public PeerReply ask(String agent, PeerRequest request, Duration within) {
                return new PeerReply.NoAnswer("");
            }
        };
    }

    @Test
    void theOnlyManagerDoesNotKeepTheIndexOfACopyThatItLost() {
        MemoryFiles folder = new MemoryFiles();
        StateVersionTracker tracker = new StateVersionTracker(folder, new PromiseStore(folder, HealClock.system()), 0);
        List<Manager> alone = Swarms.managers(1, 1);
        SwarmNode node =
                new SwarmNode("m1", "m1", "manager", "active", "ready", "10.0.0.1", 900, Set.of(), alone.getFirst());
        tracker.polled(
                new SwarmSnapshot(
                        SwarmState.HAS_LEADER, "", null, "m1", "10.0.0.1", alone, List.of(node), Swarms.CLUSTER, 1),
                1,
                heard());
        tracker.limitIndex(0);
        tracker.limitIndex(1_000);
        assertThat(tracker.stateVersion().index()).isEqualTo(900);
        tracker.limitIndex(40);
        assertThat(tracker.stateVersion().index()).isEqualTo(40);
    }
}
