package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * If a host answers but its raft port is blocked, a firewall (perhaps on this host) may hide a running manager. A
 * stopped engine would refuse the connection. A route that leaves the Swarm's interface hides a manager too.
 */
final class NoManagerHidden implements OverridableCondition {

    @Override
    public String sentence() {
        return "No firewall or route can be hiding a quorum of managers.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        Situation.Evidence evidence = situation.evidence();
        if (evidence == null || evidence.hidden().isEmpty()) {
            return null;
        }
        for (List<Manager> view : situation.membership().views()) {
            List<Manager> hidden = view.stream()
                    .filter(manager ->
                            manager.endpoint() != null && evidence.hidden().contains(manager.endpoint()))
                    .toList();
            long perhapsAlive = view.stream()
                    .filter(manager -> hidden.contains(manager) || situation.answer(manager) != Situation.Answer.SILENT)
                    .count();
            if (!hidden.isEmpty() && perhapsAlive + 1 >= NoQuorumAlive.quorum(view)) {
                return new Plan.Refuse(Reason.MANAGER_HIDDEN, Manager.names(hidden));
            }
        }
        return null;
    }
}
