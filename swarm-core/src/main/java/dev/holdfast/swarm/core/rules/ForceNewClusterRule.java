package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.force.ForceCondition;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.force.ForceEvidence;
import dev.holdfast.swarm.core.force.HealerSelection;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.OperatorRequest;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Recovers from a lost quorum by running the equivalent of {@code docker swarm init --force-new-cluster}, which makes
 * this node the only manager.
 *
 * <p>Normally the VRRP MASTER, the host that owns the VIP, runs the command. In two cases it delegates the job to
 * another host, which {@link HealerSelection} chooses:
 *
 * <ul>
 *   <li>The MASTER is unable to recover the Swarm. It skips the preconditions, and only reports the reply of its
 *       substitute.
 *   <li>The other host has a newer Raft state. One of the preconditions then keeps the MASTER from acting.
 * </ul>
 *
 * <p>An operator's {@code holdfast heal now} is never delegated.
 *
 * @param conditions the preconditions of the command; {@link ForceConditions#ALL} except in tests
 */
public record ForceNewClusterRule(List<ForceCondition> conditions) implements Rule {
    @Override
    public Plan decide(World world) {
        if (world.transientState().operatorRequest() == OperatorRequest.HEAL) {
            return ForceConditions.decideOnOperatorRequest(conditions, world);
        }
        Optional<AgentReport> substitute = HealerSelection.findSubstitute(world);
        if (substitute.isPresent()) {
            return HealerSelection.planFromReply(substitute.get(), Reason.RECOVERY_DELEGATED, world);
        }
        return ForceConditions.decide(conditions, world);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        List<PollRequest> requests = new ArrayList<>(ForceEvidence.healerPollRequests(world));
        if (world.transientState().operatorRequest() == OperatorRequest.HEAL) {
            return requests;
        }
        Optional<AgentReport> delegate = HealerSelection.findDelegate(world);
        if (delegate.isPresent()) {
            // The request expires on the other host, so it is repeated like a poll.
            requests.add(new PollRequest(HealerSelection.healRequestTo(delegate.get()), ForceEvidence.PROBE_INTERVAL));
        }
        return requests;
    }
}
