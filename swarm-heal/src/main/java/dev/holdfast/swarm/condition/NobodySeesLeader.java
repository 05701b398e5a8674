package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import dev.holdfast.swarm.SwarmState;
import dev.holdfast.swarm.peer.AgentReport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** No agent may report a leader of this cluster, over the channel or over plain HTTP. */
final class NobodySeesLeader {

    private NobodySeesLeader() {}

    static @Nullable Plan objection(Situation now) {
        String leaders = now.peers().reports().stream()
                .filter(other -> other.state() == SwarmState.HAS_LEADER)
                .map(AgentReport::agent)
                .collect(Collectors.joining(", "));
        return leaders.isEmpty() ? null : new Plan.Refuse(Reason.PEER_SEES_LEADER, leaders);
    }
}
