package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Decides when the leader's agent follows a change to the Swarm with a write that changes nothing. A manager only
 * records on disk that a Raft entry is committed when it writes the next entry. After a power failure, a forced
 * recovery would therefore drop the last change, such as a new secret.
 *
 * <p>The write is a {@link Query} rather than an action. It is routine on a healthy Swarm, so it must not appear in the
 * journal and the history, or keep the executor from a repair.
 */
public final class RaftFlush {

    /** Docker announces most changes with an event, but not those of the Swarm's own settings and join tokens. */
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private RaftFlush() {}

    /** Returns the request for the query, if this agent is responsible for the write. */
    public static Optional<PollRequest> pollRequest(World world) {
        boolean isLeader = world.docker()
                .snapshotWithLeader()
                .filter(SwarmSnapshot::selfIsLeader)
                .isPresent();
        // A recovery relies on a short log after its Raft snapshot. The write follows once the recovery is over.
        if (!isLeader || !world.policy().repairsAutomatically() || Recovery.isHealing(world)) {
            return Optional.empty();
        }
        return Optional.of(new PollRequest(new Query.FlushRaftLog(), INTERVAL));
    }

    /** Returns the changes that this agent knows of, given the current version of the Swarm's settings. */
    public static Query.FlushRaftLog.Changes findChanges(long settingsVersion, World world) {
        Map<Query.EventType, Timestamp> events =
                new HashMap<>(world.queryResults().lastEvents());
        events.keySet().removeIf(type -> !new Query.FlushRaftLog().dependsOn(type));
        return new Query.FlushRaftLog.Changes(settingsVersion, events);
    }

    /** Returns whether the Swarm may have been changed since the last write. */
    public static boolean isDue(long settingsVersion, World world) {
        Optional<Query.FlushRaftLog.Changes> flushed = world.successfulResult(new Query.FlushRaftLog());
        return flushed.isEmpty() || !flushed.get().equals(findChanges(settingsVersion, world));
    }
}
