package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.time.Timed;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Notices a force by a person or a script. The world has the new poll, and the memory from before it. */
final class ForeignForces {
    private static final Duration CLOCKS_DIFFER = Duration.ofHours(1);

    private static final Duration FORCE_SHOWS_WITHIN = Duration.ofMinutes(2);

    private ForeignForces() {}

    /** {@return the last one that this agent has seen or heard of} */
    static @Nullable ForeignForce latest(Timed<Engine.Reading> poll, World world) {
        if (shows(poll, world)) {
            return new ForeignForce(
                    poll.value().snapshot().managers().getFirst().hostname(),
                    world.now().wall().getEpochSecond());
        }
        Stream<ForeignForce> heard = world.hosts().all().stream()
                .map(Hosts.Host::report)
                .filter(report -> report.foreignForce() != null && world.isSameCluster(report))
                .flatMap(report -> Stream.ofNullable(report.foreignForce()))
                .filter(force -> force.at().isBefore(world.now().wall().plus(CLOCKS_DIFFER)));
        return Stream.concat(Stream.ofNullable(world.memory().foreignForce()), heard)
                .max(Comparator.comparingLong(ForeignForce::epochSecond))
                .orElse(null);
    }

    /** Only a force takes a manager out of raft without a leader, or without demoting it. */
    static boolean shows(Timed<Engine.Reading> poll, World world) {
        SwarmSnapshot seen = poll.value().snapshot();
        List<Manager> before = world.memory().known().managersFor(seen.nodeId());
        if (before.size() < 2 || !world.engine().leadsAlone() || mayBeOwn(world)) {
            return false;
        }
        List<SwarmNode> others = before.stream()
                .filter(manager -> !manager.id().equals(seen.nodeId()))
                .flatMap(manager -> seen.node(manager.id()).stream())
                .toList();
        boolean afterBreak = poll.since().equals(poll.seen());
        // A node that is ready may just have been demoted and promoted again.
        return others.stream().anyMatch(node -> node.isManagerByRole() && (afterBreak || !node.isReady()))
                || (wasLongWithoutLeader(world) && others.stream().noneMatch(SwarmNode::isReady));
    }

    /** A leader that is demoted leaves the Swarm without one too, but only for an election. */
    private static boolean wasLongWithoutLeader(World world) {
        Waiting waiting = world.timers().waiting();
        return waiting.lost() && !waiting.since().isWithin(Waiting.SAME_LOSS, world.now());
    }

    private static boolean mayBeOwn(World world) {
        return world.history().forcedEpoch(world.nodeId()) > world.version().epoch()
                || world.history().entries().stream()
                        .anyMatch(entry -> entry.action() == Action.FORCE
                                && entry.result() != Result.CANCELLED
                                && entry.ended().isWithin(FORCE_SHOWS_WITHIN, world.now()));
    }

    /** {@return whether this agent might have made that force itself} Otherwise the real Swarm may live on elsewhere. */
    static boolean isSound(SwarmSnapshot seen, World world) {
        Waiting waiting = world.timers().waiting();
        return waiting.lost()
                && waiting.cutOffSince() == null
                && waiting.newerCopy() == null
                && seen.index() >= world.version().index()
                && world.agents(SwarmSnapshot.MAX_AGE).stream()
                        .noneMatch(
                                other -> other.seesLeader() || other.lineage().compareTo(world.version()) > 0);
    }
}
