package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.force.ForceCondition;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.force.ForceEvidence;
import dev.holdfast.swarm.core.force.HealerSelection;
import dev.holdfast.swarm.core.force.LostManagersAreOff;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Recovers from a lost quorum by running the equivalent of {@code docker swarm init --force-new-cluster}, which makes
 * this node the only manager.
 *
 * <p>Normally the VRRP MASTER, the host that owns the VIP, runs the command. In two cases it asks another host, its
 * <em>delegate</em>, to do so. {@link HealerSelection} chooses the delegate. ("Healer" means whichever host performs
 * the recovery.)
 *
 * <ul>
 *   <li>The MASTER is unable to recover the Swarm. This kind of delegate is called a <em>substitute</em>. The MASTER
 *       skips its own preconditions, and {@link #decide} only reports the substitute's reply.
 *   <li>The other host has a newer Raft state. The MASTER evaluates its preconditions as usual, and
 *       {@code RaftStateIsNewest} keeps it from acting.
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
        Optional<Heartbeat> substitute = HealerSelection.findSubstitute(world);
        if (substitute.isPresent()) {
            return HealerSelection.planFromReply(substitute.get(), Reason.RECOVERY_DELEGATED, world);
        }
        return ForceConditions.decide(conditions, world);
    }

    /**
     * Returns the queries that the preconditions need and, if there is a delegate of either kind, the request that asks
     * it to recover the Swarm.
     */
    @Override
    public List<PollRequest> pollRequests(World world) {
        List<PollRequest> requests = new ArrayList<>(ForceEvidence.healerPollRequests(world));
        if (world.transientState().operatorRequest() == OperatorRequest.HEAL) {
            return requests;
        }
        Optional<Heartbeat> delegate = HealerSelection.findDelegate(world);
        if (delegate.isEmpty()) {
            LostManagersAreOff.pollRequest(conditions, world).ifPresent(requests::add);
        } else {
            // Unlike most polls, this one has an effect: it authorizes the delegate to recover the Swarm. It is sent as
            // a poll because the authorization expires unless it is repeated, and so ends by itself when this host
            // stops delegating or fails.
            requests.add(new PollRequest(HealerSelection.healRequestTo(delegate.get()), ForceEvidence.PROBE_INTERVAL));
        }
        return requests;
    }
}
