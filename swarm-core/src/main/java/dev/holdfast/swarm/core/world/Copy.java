package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.time.Timed;
import java.time.Duration;

/**
 * This node's copy of the cluster.
 *
 * <p>The epoch advances in two cases only. Either this node leads after a force here. Or it is a raft member under a
 * leader whose agent, reached at the leader's address, reported that epoch before the poll. An epoch that is too low
 * only blocks a later force; one that is too high would let two sides force.
 *
 * @param nodeId the node that has it, or had it last; empty if there is none
 * @param clusterId empty if not known
 * @param logEnd where raft's log ended when this node last had a leader; 0 if not known
 */
public record Copy(String nodeId, String clusterId, StateVersion version, long logEnd) {
    static final Copy NONE = new Copy("", "", StateVersion.NONE, 0);

    /** An engine that stops also says for some seconds that it is in no Swarm. */
    private static final Duration LEFT_AFTER = Duration.ofMinutes(1);

    private static final int MAX_ENTRIES_IN_FLIGHT = 20;

    /** {@return how many entries this agent has seen that a log with that end lacks} It is from a backup then. */
    public long missingIn(long lastIndex) {
        // The version covers only changes of nodes, not of services or secrets.
        long lacking = (logEnd > 0 ? logEnd : version.index()) - lastIndex;
        return lastIndex > 0 && lacking > MAX_ENTRIES_IN_FLIGHT ? lacking : 0;
    }

    Copy after(Observation.Answered<?> answer, Timed<Engine.Reading> poll, World world) {
        SwarmSnapshot seen = poll.value().snapshot();
        if (!(answer.question() instanceof Question.Poll)) {
            return this;
        }
        return switch (seen.state()) {
            // The raft data of such a node is gone, or will be.
            case WORKER -> new Copy(seen.nodeId(), clusterId, StateVersion.NONE, 0);
            case INACTIVE -> poll.heldFor(LEFT_AFTER) ? NONE : this;
            case HAS_LEADER -> withLeader(poll, world);
            default ->
                seen.nodeId().isEmpty() || seen.nodeId().equals(nodeId)
                        ? this
                        : new Copy(seen.nodeId(), "", StateVersion.NONE, 0);
        };
    }

    private Copy withLeader(Timed<Engine.Reading> poll, World world) {
        SwarmSnapshot seen = poll.value().snapshot();
        String cluster = seen.cluster() == null ? clusterId : seen.cluster().id();
        Copy known = seen.nodeId().equals(nodeId) && (clusterId.isEmpty() || cluster.equals(clusterId)) ? this : NONE;
        // The disk counts only if it was read between two polls with a leader.
        long onDisk = world.answers()
                .to(new Question.Local())
                .filter(read -> !read.asked().isBefore(poll.since()))
                .map(read -> read.value().lastIndex())
                .orElse(0L);
        long epoch = Math.max(
                known.version.epoch(),
                seen.selfIsLeader() ? ownEpoch(poll, world) : leadersEpoch(poll, cluster, world.hosts()));
        long index = epoch > known.version.epoch() ? 0 : known.version.index();
        if (onDisk > 0 && world.engine().leadsAlone()) {
            // It may have been restored from a backup. Managers that join it get the true, lower index.
            index = Math.min(index, onDisk);
        }
        return new Copy(
                seen.nodeId(),
                cluster,
                new StateVersion(epoch, Math.max(index, seen.index())),
                onDisk > 0 ? onDisk : known.logEnd);
    }

    private long ownEpoch(Timed<Engine.Reading> poll, World world) {
        return ForeignForces.shows(poll, world)
                        && ForeignForces.isSound(poll.value().snapshot(), world)
                ? Math.min(version.epoch() + 1, StateVersion.MAX_EPOCH)
                : world.history().forcedEpoch(world.nodeId());
    }

    private static long leadersEpoch(Timed<Engine.Reading> poll, String cluster, Hosts hosts) {
        SwarmSnapshot seen = poll.value().snapshot();
        Manager leader = seen.leader().orElse(null);
        if (leader == null
                || seen.self()
                        .map(SwarmNode::manager)
                        .filter(Manager::isReached)
                        .isEmpty()) {
            return 0;
        }
        return hosts.of(leader)
                .filter(host -> !poll.asked().isBefore(host.heard()))
                .map(Hosts.Host::report)
                .filter(report -> report.nodeId().equals(leader.id())
                        && report.clusterId().equals(cluster)
                        && report.seesLeader())
                .map(report -> report.lineage().epoch())
                .filter(epoch -> epoch <= StateVersion.MAX_EPOCH)
                .orElse(0L);
    }
}
