package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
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
    public @Nullable Plan objection(World world) {
        for (List<Manager> view : world.membership().views()) {
            List<Manager> hidden = view.stream()
                    .filter(manager -> Evidence.isHidden(manager, world))
                    .toList();
            Quorum perhaps = Quorum.of(
                    view,
                    manager -> hidden.contains(manager) || Evidence.answer(manager, world) != Evidence.Answer.SILENT);
            if (!hidden.isEmpty() && perhaps.plus(true).holds()) {
                return new Plan.Refuse(Reason.MANAGER_HIDDEN, Manager.names(hidden));
            }
        }
        return null;
    }
}
