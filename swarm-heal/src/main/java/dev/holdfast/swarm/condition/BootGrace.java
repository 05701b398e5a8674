package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.Plan;
import dev.holdfast.swarm.Reason;
import dev.holdfast.swarm.condition.Situation.Evidence;
import org.jspecify.annotations.Nullable;

/** {@code boot-grace}: the time that the other managers get after a start of this host, and after one of them came or went. */
final class BootGrace {

    private BootGrace() {}

    /** If this host or its engine has just started, the others may be starting too. */
    static @Nullable Plan othersHadTimeToBoot(Situation now) {
        Long until = now.graceUntilNanos();
        return until == null ? null : graceUntil(until, Reason.BOOT_GRACE, now);
    }

    private static @Nullable Plan graceUntil(long until, Reason reason, Situation now) {
        long left = until - now.nowNanos();
        return left > 0
                ? new Plan.Wait(reason, "%d s left".formatted((left + 999_999_999L) / 1_000_000_000L), until)
                : null;
    }

    /** Waits if managers appear or disappear while this node has no leader: another host may have healed. */
    static @Nullable Plan managersAreStable(Situation now) {
        Evidence evidence = now.evidence();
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
    private static @Nullable Plan returned(Situation now, Evidence evidence) {
        Long last = null;
        String reporter = "";
        for (Evidence.Sighting sighting : evidence.sightings().values()) {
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
    private static @Nullable Plan gone(Situation now, Evidence evidence) {
        long hold = now.config().hold().toNanos();
        Long last = null;
        String reporter = "";
        boolean somebodyAnswers = false;
        for (Evidence.Sighting sighting : evidence.sightings().values()) {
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
        Plan wait = graceUntil(until, reason, now);
        return wait == null || reporter.isEmpty()
                ? wait
                : new Plan.Wait(reason, wait.detail() + ", as " + reporter + " says", until);
    }
}
