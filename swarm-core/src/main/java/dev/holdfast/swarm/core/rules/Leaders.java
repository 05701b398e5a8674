package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.world.World;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The other agents that see a leader of one cluster.
 *
 * @param all the newest copy first; within a copy, the agent beside the leader first
 */
record Leaders(List<AgentReport> all) {
    static Leaders of(World world, OwnNode own) {
        return new Leaders(world.heard(SwarmSnapshot.MAX_AGE).stream()
                .filter(report -> report.seesLeader() && world.hosts().counts(report.agent()))
                .filter(report -> own.cluster() != null && report.clusterId().equals(own.clusterId()))
                .sorted(Comparator.comparingLong(
                                (AgentReport report) -> -report.lineage().epoch())
                        .thenComparing(report -> !isBesideLeader(report)))
                .toList());
    }

    /** {@return one agent for each leader but that one} If several claim to be beside it, one lies, so all of them speak. */
    List<AgentReport> speakers(Optional<String> ownLeader) {
        return all.stream()
                .filter(report -> !ownLeader.equals(Optional.of(report.leaderId())))
                .filter(report -> isBesideLeader(report) || standsIn(report))
                .toList();
    }

    /** {@return whether several managers share that agent's copy} */
    boolean isShared(AgentReport copy) {
        return sharing(copy).size() > 1;
    }

    private boolean standsIn(AgentReport report) {
        List<AgentReport> group = sharing(report);
        return group.getFirst().equals(report) && group.stream().noneMatch(Leaders::isBesideLeader);
    }

    private List<AgentReport> sharing(AgentReport copy) {
        return all.stream()
                .filter(other -> other.leaderId().equals(copy.leaderId()))
                .toList();
    }

    private static boolean isBesideLeader(AgentReport report) {
        return report.nodeId().equals(report.leaderId());
    }
}
