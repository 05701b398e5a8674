package dev.holdfast.swarm;

import dev.holdfast.swarm.api.SwarmGateway;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Notices that this manager was restored from a backup: its raft log is shorter than it was. Healer thread only. */
final class RestoredBackupDetector {

    private static final int UNDER_WAY = 20;

    private static final String FILE = "raft-index.json";
    private static final Duration NOTE_EVERY = Duration.ofMinutes(1);

    /** What is on disk: where the engine's raft log ended when this node last had a leader. */
    private record LogEnd(String nodeId, long index) {}

    private final SwarmGateway gateway;
    private final EngineWatcher engine;
    private final StateFolder folder;
    private @Nullable LogEnd logEnd;
    private @Nullable Long notedNanos;
    private long missing;
    private @Nullable Long comparedSince;

    RestoredBackupDetector(SwarmGateway gateway, EngineWatcher engine, StateFolder folder) {
        this.gateway = gateway;
        this.engine = engine;
        this.folder = folder;
        this.logEnd = folder.recall(FILE, LogEnd.class);
    }

    void noteLogEnd(SwarmSnapshot seen) {
        if (seen.state() != SwarmState.HAS_LEADER) {
            notedNanos = null;
        } else if (notedNanos == null || seen.observedNanos() - notedNanos >= NOTE_EVERY.toNanos()) {
            notedNanos = seen.observedNanos();
            LogEnd now = new LogEnd(seen.nodeId(), gateway.lastIndex());
            if (now.index() > 0 && !now.equals(logEnd)) {
                logEnd = now;
                folder.keep(FILE, now);
            }
        }
    }

    /**
     * {@return how many changes of the Swarm were seen here and are not on the engine's disk} Read once for each loss
     * of the leader, because the log does not grow then. A few changes in flight are ignored.
     */
    long missing(SwarmSnapshot seen) {
        if (seen.state() != SwarmState.NO_LEADER) {
            comparedSince = null;
            return 0;
        }
        if (!Objects.equals(comparedSince, engine.stateSince())) {
            comparedSince = engine.stateSince();
            long last = gateway.lastIndex();
            // The version of the copy knows only the changes of nodes, and not those of services or secrets.
            long had = logEnd != null && logEnd.nodeId().equals(seen.nodeId())
                    ? logEnd.index()
                    : engine.stateVersion().index();
            long lacking = had - last;
            missing = last > 0 && lacking > UNDER_WAY ? lacking : 0;
        }
        return missing;
    }
}
