package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.EngineFault;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Copy;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What is known of this node besides the latest poll.
 *
 * @param self this node as the last leader listed it; null if none ever did
 * @param others the other managers as the last leader listed them
 * @param leading another agent that sees a leader of this cluster, by name; empty if none is known
 * @param withNewerCopy another agent whose manager runs without a leader and has a copy that may be newer, by name; empty if none is known
 * @param moved null unless this host has another address than the one by which the Swarm knows it
 * @param missing how many raft entries this agent has seen that its engine's copy lacks
 * @param forcedInVain whether the last force failed and no leader was seen since
 * @param diskFull whether Docker's disk has no room for another file of raft's log
 * @param liveRestore whether the engine has {@code live-restore}; newer engines accept it by a reload, also in a Swarm
 * @param dataFolder where Docker keeps its data
 */
record NodeFacts(
        @Nullable Manager self,
        List<Manager> others,
        String leading,
        String withNewerCopy,
        LocalFacts.@Nullable AddressChange moved,
        long missing,
        boolean forcedInVain,
        boolean diskFull,
        boolean liveRestore,
        String dataFolder) {
    /** After a force, an engine can look like a worker for most of a minute before it leads. */
    private static final Duration FORCE_SETTLES = Duration.ofMinutes(2);

    /** A node that starts allocates a new file for raft's log. */
    private static final long RAFT_FILE_BYTES = 64_000_000;

    /** {@return true if there is surely nothing to diagnose} That is asked several times in each round. */
    static boolean areHarmless(World world) {
        Engine.Reading poll = Objects.requireNonNull(world.engine().poll()).value();
        LocalFacts local = LocalFacts.of(world);
        if (SwarmState.isOutOfOrder(poll.snapshot().state())) {
            return poll.snapshot().engineFault() == EngineFault.NONE;
        }
        return !poll.liveRestore()
                && local.moved() == null
                && local.freeBytes() >= RAFT_FILE_BYTES
                && world.memory().copy().missingIn(local.lastIndex()) == 0
                && !hasLastForceFailed(world);
    }

    static NodeFacts of(World world) {
        Timed<Engine.Reading> poll = Objects.requireNonNull(world.engine().poll());
        LocalFacts local = LocalFacts.of(world);
        Copy copy = world.memory().copy();
        return new NodeFacts(
                world.ownManager().orElse(null),
                Manager.without(world.managers(), world.nodeId()),
                otherAgent(world, AgentReport::seesLeader),
                // A manager may not have learned the epoch of another one's force. So the index counts too.
                otherAgent(
                        world,
                        report -> report.runsWithoutLeader()
                                && (report.lineage().compareTo(copy.version()) >= 0
                                        || report.lineage().index()
                                                >= copy.version().index())),
                local.moved(),
                world.engine().is(SwarmState.NO_LEADER) ? copy.missingIn(local.lastIndex()) : 0,
                // An inactive node without raft data has left on purpose.
                hasLastForceFailed(world)
                        && (world.engine().is(SwarmState.INACTIVE)
                                ? local.lastIndex() > 0
                                : poll.heldFor(FORCE_SETTLES)),
                local.freeBytes() < RAFT_FILE_BYTES,
                poll.value().liveRestore(),
                world.memory().dataFolder());
    }

    private static boolean hasLastForceFailed(World world) {
        return world.history()
                .last(Action.FORCE)
                .filter(last -> last.result() == Result.FAILURE
                        && !last.ended().isBefore(world.engine().leaderSeen()))
                .isPresent();
    }

    private static String otherAgent(World world, Predicate<AgentReport> wanted) {
        return world.hasLeader()
                ? ""
                : world.agents(SwarmSnapshot.MAX_AGE).stream()
                        .filter(wanted)
                        .map(AgentReport::agent)
                        .findFirst()
                        .orElse("");
    }
}
