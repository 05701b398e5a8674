package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.force.ForceCondition;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.force.ForceEvidence;
import dev.holdfast.swarm.core.force.HealerSelection;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.OperatorRequest;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.List;

/**
 * Heals a lost quorum with {@code docker swarm init --force-new-cluster}, which makes this node the only
 * manager.
 *
 * <p>Normally the VRRP MASTER heals. It sends a request to another host, the <em>delegate</em>, if that host has
 * a newer Raft state, or as a <em>substitute</em> if the MASTER cannot heal at all (see
 * {@link HealerSelection}). An operator's {@code holdfast heal now} is never delegated.
 *
 * @param conditions the preconditions of the command; {@link ForceConditions#ALL} except in tests
 */
public record ForceNewClusterRule(List<ForceCondition> conditions) implements Rule {
    @Override
    public Plan decide(World world) {
        if (world.transientState().operatorRequest() == OperatorRequest.HEAL) {
            return ForceConditions.decideOnOperatorRequest(conditions, world);
        }
        return HealerSelection.findSubstitute(world)
                .map(substitute -> HealerSelection.planFromReply(substitute, Reason.OTHER_HOST_HEALS, world))
                .orElseGet(() -> ForceConditions.decide(conditions, world));
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        List<PollRequest> requests = new ArrayList<>(ForceEvidence.healerPollRequests(world));
        if (world.transientState().operatorRequest() != OperatorRequest.HEAL) {
            // A heal request expires at the delegate, so it is repeated like a poll.
            HealerSelection.findDelegate(world)
                    .map(HealerSelection::healRequestTo)
                    .ifPresent(query -> requests.add(new PollRequest(query, ForceEvidence.PROBE_INTERVAL)));
        }
        return requests;
    }
}
