package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import org.jspecify.annotations.Nullable;

/** Waits if managers appear or disappear while this node has no leader: another host may have healed. */
final class ManagersAreStable implements OverridableCondition {

    @Override
    public String sentence() {
        return "No other manager has just come back or gone.";
    }

    @Override
    public @Nullable Plan objection(Situation now) {
        Situation.Evidence evidence = now.evidence();
        if (evidence == null) {
            return null;
        }
        Plan back = returned(now, evidence);
        return back == null ? gone(now, evidence) : back;
    }

    /**
     * A manager that comes back while this node has no leader may belong to the cluster again by a force elsewhere. Then this node
     * rejoins by itself, and a force would make a second cluster. One that has answered all the time has no leader either.
     */
    private static @Nullable Plan returned(Situation now, Situation.Evidence evidence) {
        Long last = null;
        String reporter = "";
        for (Situation.Evidence.Sighting sighting : evidence.sightings().values()) {
            Long back = sighting.backNanos();
            if (back != null
                    && sighting.within(now.nowNanos(), now.config().hold().toNanos())
                    && (last == null || back - last > 0)) {
                last = back;
                reporter = sighting.reporter();
            }
        }
        return last == null ? null : graceAfter(last, reporter, Reason.RETURN_GRACE, now);
    }

    /**
     * Waits if one manager stopped answering during the outage while another still answers. That one may have been
     * forced: the old managers then close their ports for most of a minute and rejoin, and so will this node. Managers
     * that never answered do not count.
     */
    private static @Nullable Plan gone(Situation now, Situation.Evidence evidence) {
        long hold = now.config().hold().toNanos();
        Long last = null;
        String reporter = "";
        boolean somebodyAnswers = false;
        for (Situation.Evidence.Sighting sighting : evidence.sightings().values()) {
            if (sighting.within(now.nowNanos(), hold)) {
                somebodyAnswers = true;
            } else if (sighting.everAnswered() && (last == null || sighting.lastAnsweredNanos() - last > 0)) {
                last = sighting.lastAnsweredNanos();
                reporter = sighting.reporter();
            }
        }
        return last == null || !somebodyAnswers ? null : graceAfter(last, reporter, Reason.GONE_GRACE, now);
    }

    /** @param reporter the agent that reported the event, empty if this host has seen it */
    private static @Nullable Plan graceAfter(long eventNanos, String reporter, Reason reason, Situation now) {
        long until = eventNanos + now.config().bootGrace().toNanos();
        Plan wait = OthersHadTimeToBoot.graceUntil(until, reason, now);
        return wait == null || reporter.isEmpty()
                ? wait
                : new Plan.Wait(reason, wait.detail() + ", as " + reporter + " says", until);
    }
}
