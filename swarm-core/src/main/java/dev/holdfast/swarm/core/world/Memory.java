package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.time.Timed;
import org.jspecify.annotations.Nullable;

/**
 * What the engine forgets or does not always tell. It is saved when it changes, so it holds nothing that changes on a quiet day, no secret
 * and no {@code Moment}. Rules must be safe without it.
 *
 * @param dataFolder where the engine keeps its data
 */
public record Memory(
        boolean everInSwarm,
        String dataFolder,
        KnownManagers known,
        Copy copy,
        @Nullable ForeignForce foreignForce,
        OneWayCut cut,
        TaskMap tasks,
        Roles roles,
        Announcements announcements,
        Absence absence,
        Partition.Saved partition) {

    public static final Memory EMPTY = new Memory(
            false,
            "/var/lib/docker",
            KnownManagers.NONE,
            Copy.NONE,
            null,
            OneWayCut.NONE,
            TaskMap.NONE,
            Roles.NONE,
            Announcements.NONE,
            Absence.NONE,
            Partition.Saved.NONE);

    /** @param world has the answer already */
    Memory after(Observation seen, World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (!(seen instanceof Observation.Answered<?> answer) || poll == null) {
            return this;
        }
        boolean polled = answer.question() instanceof Question.Poll;
        SwarmSnapshot snapshot = poll.value().snapshot();
        Memory next = new Memory(
                everInSwarm || !snapshot.nodeId().isEmpty() || snapshot.state() == SwarmState.LOCKED,
                poll.value().dataFolder().isEmpty() ? dataFolder : poll.value().dataFolder(),
                polled ? known.after(snapshot) : known,
                copy.after(answer, poll, world),
                polled ? ForeignForces.latest(poll, world) : foreignForce,
                cut.after(seen, world),
                tasks.after(answer.question(), world),
                roles.after(answer, snapshot, world),
                announcements.after(seen, world),
                absence.after(answer, snapshot, world),
                world.timers().partition().saved(partition));
        // Each round compares it with what is saved, which is quick for the same parts.
        return polled && next.equals(this) ? this : next;
    }
}
