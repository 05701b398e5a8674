package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import org.jspecify.annotations.Nullable;

/**
 * A force stops every service container of this host for half a minute. So wait up to {@code patience} if no stopped service needs a leader, or if a
 * host that left on purpose may return. If no service runs, a force interrupts nothing.
 */
final class WorthTheOutage implements OverridableCondition {

    @Override
    public String sentence() {
        return "A service has stopped that only a leader can start again, or the other managers had enough time to return.";
    }

    @Override
    public @Nullable Plan objection(Situation situation) {
        Outage outage = situation.outage();
        boolean comesBack = !outage.expectedBack().isEmpty();
        // A MASTER that leaves on purpose gets the whole time, even if this host lost the leader long ago.
        Long master = situation.masterSinceNanos();
        long since = comesBack && master != null && master - outage.sinceNanos() > 0 ? master : outage.sinceNanos();
        long until = since + situation.config().patience().toNanos();
        boolean nothingRuns = outage.running() == 0 && outage.here() == 0;
        if (!situation.hasNoLeader()
                || situation.config().mode() == HealMode.EAGER
                || until - situation.nowNanos() <= 0
                || ((nothingRuns || outage.needsLeader()) && !comesBack)) {
            return null;
        }
        return comesBack
                ? new Plan.Wait(Reason.EXPECTED_BACK, String.join(", ", outage.expectedBack()), until)
                : new Plan.Wait(Reason.SERVICES_RUN, outage.text() + describeSilentManagers(situation), until);
    }

    private static String describeSilentManagers(Situation situation) {
        String names = Manager.names(situation.membership().others().stream()
                .filter(manager -> !situation.answers(manager))
                .toList());
        return names.isEmpty() ? "" : "; waiting for " + names;
    }
}
