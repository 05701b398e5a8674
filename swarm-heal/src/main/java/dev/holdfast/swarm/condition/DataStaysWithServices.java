package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.DataRisk;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The new leader starts a task on any node that fits, and makes an empty volume there. No waiting ends that risk. */
final class DataStaysWithServices implements OverridableCondition {
    @Override
    public String sentence() {
        return "No service could start without its data.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        if (!situation.hasNoLeader()) {
            return null;
        }
        if (!situation.outage().known()) {
            return new Plan.Refuse(
                    Reason.DATA_UNKNOWN, "start the other managers, or accept that with holdfast heal now");
        }
        List<DataRisk> risks = situation.outage().dataRisks();
        return risks.isEmpty()
                ? null
                : new Plan.Refuse(
                        Reason.DATA_AT_RISK,
                        DataRisk.names(risks)
                                + "; start the other managers, or accept that with holdfast heal now. To prevent it, while there is a leader: "
                                + String.join("; ", DataRisk.remedies(risks)));
    }
}
