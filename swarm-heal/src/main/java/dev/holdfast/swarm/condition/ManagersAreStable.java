package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.condition.Situation.Evidence.Sighting;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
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
    public @Nullable Plan objection(Situation situation) {
        Situation.Evidence evidence = situation.evidence();
        if (evidence == null) {
            return null;
        }
        Map<Boolean, List<Sighting>> answering = evidence.sightings().values().stream()
                .filter(Sighting::everAnswered)
                .collect(Collectors.partitioningBy(sighting -> sighting.within(
                        situation.nowNanos(), situation.config().hold().toNanos())));
        List<Sighting> stillAnswering = answering.getOrDefault(true, List.of());
        // A manager that returns may be back in the cluster after a force elsewhere. Then this node rejoins by itself,
        // and a force would make a second cluster. A manager that has answered all the time has no leader either.
        Plan returnGrace = graceAfter(stillAnswering, Sighting::backNanos, Reason.RETURN_GRACE, situation);
        // One manager went silent while another still answers. A force may have happened elsewhere: the old managers
        // then close their ports for most of a minute and rejoin, and so will this node.
        return returnGrace != null || stillAnswering.isEmpty()
                ? returnGrace
                : graceAfter(
                        answering.getOrDefault(false, List.of()),
                        Sighting::lastAnsweredNanos,
                        Reason.GONE_GRACE,
                        situation);
    }

    /** Waits for {@code boot-grace} after the latest of those events. */
    private static @Nullable Plan graceAfter(
            List<Sighting> sightings, Function<Sighting, @Nullable Long> event, Reason reason, Situation situation) {
        Plan.Wait longest = null;
        for (Sighting sighting : sightings) {
            Long at = event.apply(sighting);
            Plan.Wait wait = at == null
                    ? null
                    : OthersHadTimeToBoot.graceUntil(
                            at + situation.config().bootGrace().toNanos(), reason, situation);
            if (wait != null && (longest == null || wait.untilNanos() - longest.untilNanos() > 0)) {
                String source = sighting.reporter().isEmpty() ? "" : ", as " + sighting.reporter() + " says";
                longest = new Plan.Wait(reason, wait.detail() + source, wait.untilNanos());
            }
        }
        return longest;
    }
}
