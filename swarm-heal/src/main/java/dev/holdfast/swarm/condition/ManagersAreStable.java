package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.condition.Situation.Evidence.Sighting;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Collectors;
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
        Map<Boolean, List<Sighting>> answering = evidence.sightings().values().stream()
                .filter(Sighting::everAnswered)
                .collect(Collectors.partitioningBy(
                        one -> one.within(now.nowNanos(), now.config().hold().toNanos())));
        List<Sighting> here = answering.getOrDefault(true, List.of());
        // One that comes back may belong to the cluster again by a force elsewhere. Then this node rejoins by itself,
        // and a force would make a second cluster. One that has answered all the time has no leader either.
        Plan back = graceAfter(here, Sighting::backNanos, Reason.RETURN_GRACE, now);
        // One has stopped answering while another still answers. That one may have been forced: the old managers then
        // close their ports for most of a minute and rejoin, and so will this node.
        return back != null || here.isEmpty()
                ? back
                : graceAfter(
                        answering.getOrDefault(false, List.of()), Sighting::lastAnsweredNanos, Reason.GONE_GRACE, now);
    }

    /** Waits for {@code boot-grace} after the latest of those events. */
    private static @Nullable Plan graceAfter(
            List<Sighting> sightings, Function<Sighting, @Nullable Long> event, Reason reason, Situation now) {
        Plan.Wait longest = null;
        for (Sighting one : sightings) {
            Long at = event.apply(one);
            Plan.Wait wait = at == null
                    ? null
                    : OthersHadTimeToBoot.graceUntil(
                            at + now.config().bootGrace().toNanos(), reason, now);
            if (wait != null && (longest == null || wait.untilNanos() - longest.untilNanos() > 0)) {
                String source = one.reporter().isEmpty() ? "" : ", as " + one.reporter() + " says";
                longest = new Plan.Wait(reason, wait.detail() + source, wait.untilNanos());
            }
        }
        return longest;
    }
}
