package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.HealMode;
import dev.holdfast.swarm.Manager;
import dev.holdfast.swarm.Outage;
import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import org.jspecify.annotations.Nullable;

/**
 * A force stops every service container of this host for half a minute. So wait up to {@code patience} while every
 * service still runs, or a host that left on purpose may return. If no service runs, a force interrupts nothing.
 */
final class WorthTheOutage {

    private WorthTheOutage() {}

    static @Nullable Plan objection(Situation now) {
        Outage outage = now.outage();
        long until = outage.sinceNanos() + now.config().patience().toNanos();
        boolean comesBack = !outage.expectedBack().isEmpty();
        boolean nothingRuns = outage.running() == 0 && outage.here() == 0;
        if (!now.hasNoLeader()
                || now.config().mode() == HealMode.EAGER
                || until - now.nowNanos() <= 0
                || ((nothingRuns || outage.needsLeader()) && !comesBack)) {
            return null;
        }
        return comesBack
                ? new Plan.Wait(Reason.EXPECTED_BACK, String.join(", ", outage.expectedBack()), until)
                : new Plan.Wait(Reason.SERVICES_RUN, outage.text() + silent(now), until);
    }

    private static String silent(Situation now) {
        String names = Manager.names(now.membership().others().stream()
                .filter(manager -> !now.answers(manager))
                .toList());
        return names.isEmpty() ? "" : "; waiting for " + names;
    }
}
