package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Sightings;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Waits if managers appear or disappear while this node has no leader: another host may have healed. */
final class ManagersAreStable implements OverridableCondition {

    @Override
    public String sentence() {
        return "No other manager has just come back or gone.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        Duration hold = world.settings().heal().hold();
        List<Sightings.Sighting> all =
                List.copyOf(world.timers().sightings().managers().values());
        List<Sightings.Sighting> answering = all.stream()
                .filter(one -> one.answeredWithin(hold, world.now()))
                .toList();
        // A manager that returns may be back in the cluster after a force elsewhere. Then this node rejoins by itself,
        // and a force would make a second cluster. A manager that has answered all the time has no leader either.
        Plan returnGrace = graceAfter(answering.stream(), Sightings.Sighting::back, Reason.RETURN_GRACE, world);
        // One manager went silent while another still answers. A force may have happened elsewhere: the old managers
        // then close their ports for most of a minute and rejoin, and so will this node.
        return returnGrace != null || answering.isEmpty()
                ? returnGrace
                : graceAfter(
                        all.stream().filter(one -> !answering.contains(one)),
                        Sightings.Sighting::answered,
                        Reason.GONE_GRACE,
                        world);
    }

    /** Waits for {@code boot-grace} after the latest of those events. */
    private static @Nullable Plan graceAfter(
            Stream<Sightings.Sighting> sightings,
            Function<Sightings.Sighting, @Nullable Moment> event,
            Reason reason,
            World world) {
        return sightings
                .flatMap(one -> Stream.ofNullable(OthersHadTimeToBoot.graceAfter(
                        event.apply(one),
                        reason,
                        one.reporter().isEmpty() ? "" : ", as " + one.reporter() + " says",
                        world)))
                .max(Comparator.comparing(Plan.Wait::until))
                .orElse(null);
    }
}
