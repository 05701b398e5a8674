package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.SwarmAdministration;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.rules.RaftFlush;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;

/** Sends the write that {@link RaftFlush} asks for. It is the only request of a sensor that writes to the Swarm. */
final class RaftFlusher {

    private RaftFlusher() {}

    /** Returns the changes that a write has followed, whether it was sent now or earlier. */
    static ApiReply<Query.FlushRaftLog.Changes> flushIfDue(SwarmAdministration swarm, World world) {
        return swarm.readSettingsVersion()
                .flatMap(version -> RaftFlush.isDue(version, world)
                        ? swarm.flushRaftLog().flatMap(_ -> swarm.readSettingsVersion())
                        : new ApiReply.Ok<>(version))
                .map(version -> RaftFlush.findChanges(version, world));
    }
}
