package dev.holdfast.swarm;

import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.promise.PromiseStore;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how new this node's copy of the cluster state is. Saved in {@value #FILE}.
 *
 * <p>The epoch advances in two cases only. Either this node leads after its own force. Or it is a raft member under a
 * leader whose agent, reached at the leader's address, reported that epoch before the poll. An epoch that is too low
 * only blocks a later force; one that is too high would let two sides force.
 */
final class StateVersionTracker {

    static final String FILE = "lineage.json";

    private static final Duration SAVE_EVERY = Duration.ofMinutes(1);

    /** An engine that stops also says for some seconds that it is in no Swarm. */
    private static final Duration LEFT_AFTER = Duration.ofMinutes(1);

    /** What is on disk. */
    private record Copy(
            String nodeId, String clusterId, @JsonUnwrapped StateVersion lineage) {
        static final Copy NONE = new Copy("", "", StateVersion.NONE);
    }

    private final StateFolder store;
    private final PromiseStore promises;
    private volatile Copy copy;
    private Copy saved;
    private long savedNanos;
    private @Nullable Long inactiveSince;

    StateVersionTracker(StateFolder store, PromiseStore promises, long nowNanos) {
        this.store = store;
        this.promises = promises;
        this.savedNanos = nowNanos;
        // An unreadable file counts as the oldest version.
        this.copy = Objects.requireNonNullElse(store.loadOrNull(FILE, Copy.class), Copy.NONE);
        this.saved = copy;
    }

    StateVersion stateVersion() {
        return copy.lineage();
    }

    /** {@return the id of the node that has this copy, or had it last; empty if there is none} */
    String nodeId() {
        return copy.nodeId();
    }

    String clusterId() {
        return copy.clusterId();
    }

    /**
     * Updates the version after a poll.
     *
     * @param startedNanos when the poll began; later reports are ignored
     */
    void polled(SwarmSnapshot snapshot, long startedNanos, Peers peers) {
        Copy before = copy;
        long now = snapshot.observedNanos();
        Long since = snapshot.state() == SwarmState.INACTIVE ? Objects.requireNonNullElse(inactiveSince, now) : null;
        inactiveSince = since;
        boolean hasLeft = since != null && now - since >= LEFT_AFTER.toNanos();
        Copy updated = switch (snapshot.state()) {
            // The raft data of such a node is gone, or will be.
            case WORKER -> new Copy(snapshot.nodeId(), before.clusterId(), StateVersion.NONE);
            case INACTIVE -> hasLeft ? Copy.NONE : before;
            case HAS_LEADER -> withLeader(snapshot, startedNanos, peers);
            default ->
                snapshot.nodeId().isEmpty() || snapshot.nodeId().equals(before.nodeId())
                        ? before
                        : new Copy(snapshot.nodeId(), "", StateVersion.NONE);
        };
        copy = updated;
        if (updated.lineage().epoch() > 0) {
            promises.learned(updated.clusterId(), updated.lineage().epoch());
        }
        boolean saveDue = updated.lineage().epoch() != saved.lineage().epoch()
                || !updated.nodeId().equals(saved.nodeId())
                || snapshot.state() != SwarmState.HAS_LEADER
                || snapshot.observedNanos() - savedNanos >= SAVE_EVERY.toNanos();
        if (saveDue && !updated.equals(saved) && store.trySave(FILE, updated)) {
            saved = updated;
            savedNanos = snapshot.observedNanos();
        }
    }

    /** Lowers the index to the end of raft's log, which is 0 if unknown. */
    void limitIndex(long lastIndex) {
        Copy known = copy;
        if (lastIndex > 0 && lastIndex < known.lineage().index()) {
            copy = new Copy(
                    known.nodeId(),
                    known.clusterId(),
                    new StateVersion(known.lineage().epoch(), lastIndex));
        }
    }

    private Copy withLeader(SwarmSnapshot snapshot, long startedNanos, Peers peers) {
        String cluster = snapshot.cluster() == null
                ? copy.clusterId()
                : snapshot.cluster().id();
        boolean same = snapshot.nodeId().equals(copy.nodeId())
                && (copy.clusterId().isEmpty() || cluster.equals(copy.clusterId()));
        StateVersion known = same ? copy.lineage() : StateVersion.NONE;
        long epoch = Math.max(known.epoch(), epoch(snapshot, cluster, startedNanos, peers));
        long index = epoch > known.epoch() ? snapshot.index() : Math.max(known.index(), snapshot.index());
        return new Copy(snapshot.nodeId(), cluster, new StateVersion(epoch, index));
    }

    private long epoch(SwarmSnapshot snapshot, String cluster, long startedNanos, Peers peers) {
        if (snapshot.selfIsLeader()) {
            PromiseStore.Called called = promises.called();
            return called.nodeId().equals(snapshot.nodeId()) ? called.epoch() : 0;
        }
        Manager leader = snapshot.leader().orElse(null);
        boolean member = snapshot.self()
                .map(SwarmNode::manager)
                .filter(Manager::isReached)
                .isPresent();
        Endpoint leaderEndpoint = leader == null ? null : leader.endpoint();
        if (leader == null || leaderEndpoint == null || !member) {
            return 0;
        }
        String agent = peers.agentAt(leaderEndpoint);
        return peers.heard().stream()
                .filter(h -> h.atNanos() - startedNanos <= 0)
                .map(Peers.Heard::report)
                .filter(report -> report.agent().equals(agent)
                        && report.nodeId().equals(leader.id())
                        && report.clusterId().equals(cluster)
                        && report.state() == SwarmState.HAS_LEADER)
                .mapToLong(report -> report.lineage().epoch())
                .filter(epoch -> epoch <= PeerRequest.Promise.MAX_EPOCH)
                .findFirst()
                .orElse(0);
    }
}
