package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.time.Timed;
import org.jspecify.annotations.Nullable;

/**
 * The part of the {@link World} that survives a restart of the agent: facts that Docker forgets, or reports only
 * while the Swarm has a leader.
 *
 * <p>The state is written to disk whenever it changes. It must therefore contain nothing that changes in an idle
 * cluster, no secrets, and no monotonic timestamps. Rules must remain safe if the file is lost.
 *
 * @param everInSwarm whether this host has ever been observed as part of a Swarm
 * @param dataFolder Docker's data root
 * @param known the managers that the last leader listed
 * @param copy the identity and version of this node's Raft state
 * @param foreignForce the latest {@code --force-new-cluster} that an operator or a script ran
 * @param cut the VRRP routers that this host received adverts from but could not reach
 * @param tasks which services ran on which nodes
 * @param roles the last known role of each node
 * @param announcements the overlay load balancers that other nodes no longer know
 * @param absence the managers that this node's quorum has lost
 * @param partition the managers that may have formed their own cluster behind a partition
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
            Partition.Saved.INITIAL);

    /** Returns the state after an observation. The query results in {@code world} already include it. */
    Memory after(Observation observation, World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        if (!(observation instanceof Observation.Answered<?> completed) || poll == null) {
            return this;
        }
        boolean isPoll = completed.question() instanceof Question.Poll;
        SwarmSnapshot snapshot = poll.value().snapshot();
        Memory next = new Memory(
                everInSwarm || !snapshot.nodeId().isEmpty() || snapshot.state() == SwarmState.LOCKED,
                poll.value().dataFolder().isEmpty() ? dataFolder : poll.value().dataFolder(),
                isPoll ? known.after(snapshot) : known,
                copy.after(completed, poll, world),
                isPoll ? ForeignForces.latest(poll, world) : foreignForce,
                cut.after(observation, world),
                tasks.after(completed.question(), world),
                roles.after(completed, snapshot, world),
                announcements.after(observation, world),
                absence.after(completed, snapshot, world),
                world.timers().partition().saved(partition));
        // Reusing the instance speeds up the comparison with the saved state in every reconciliation round.
        return isPoll && next.equals(this) ? this : next;
    }
}
