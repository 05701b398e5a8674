package dev.holdfast.swarm;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Notices that this manager was restored from a backup: its raft log is shorter than it was. Healer thread only. */
final class RestoredBackupDetector {

    private static final int MAX_ENTRIES_IN_FLIGHT = 20;

    private static final String FILE = "raft-index.json";
    private static final Duration SAVE_EVERY = Duration.ofMinutes(1);

    /** What is on disk: where the engine's raft log ended when this node last had a leader. */
    private record LogEnd(String nodeId, long index) {}

    private final SwarmGateway gateway;
    private final EngineWatcher engine;
    private final StateFolder folder;
    private @Nullable LogEnd logEnd;
    private @Nullable Long savedNanos;
    private long missing;
    private @Nullable Long comparedSince;

    RestoredBackupDetector(SwarmGateway gateway, EngineWatcher engine, StateFolder folder) {
        this.gateway = gateway;
        this.engine = engine;
        this.folder = folder;
        this.logEnd = folder.loadOrNull(FILE, LogEnd.class);
    }

    void saveLastIndex(SwarmSnapshot snapshot) {
        if (snapshot.state() != SwarmState.HAS_LEADER) {
            savedNanos = null;
        } else if (savedNanos == null || snapshot.observedNanos() - savedNanos >= SAVE_EVERY.toNanos()) {
            savedNanos = snapshot.observedNanos();
            LogEnd current = new LogEnd(snapshot.nodeId(), gateway.lastIndex());
            if (current.index() > 0 && !current.equals(logEnd)) {
                logEnd = current;
                folder.trySave(FILE, current);
            }
        }
    }

    /**
     * {@return how many raft entries this agent has seen that are missing on the engine's disk} Read once for each loss
     * of the leader, because the log does not grow then. A few changes in flight are ignored.
     */
    long missing(SwarmSnapshot snapshot) {
        if (snapshot.state() != SwarmState.NO_LEADER) {
            comparedSince = null;
            return 0;
        }
        if (!Objects.equals(comparedSince, engine.stateSince())) {
            comparedSince = engine.stateSince();
            long last = gateway.lastIndex();
            // Prefer the saved index: the state version covers only changes of nodes, not of services or secrets.
            long expectedIndex = logEnd != null && logEnd.nodeId().equals(snapshot.nodeId())
                    ? logEnd.index()
                    : engine.stateVersion().index();
            long lacking = expectedIndex - last;
            missing = last > 0 && lacking > MAX_ENTRIES_IN_FLIGHT ? lacking : 0;
        }
        return missing;
    }
}
