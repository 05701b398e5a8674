package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.Optional;

/** Refuses a forced recovery on a host that could not keep the old managers away from the new cluster. */
final class CanQuarantine implements OverridableCondition {

    private static final Duration RETRY_INTERVAL = Duration.ofMinutes(1);
    private static final Duration IDLE_INTERVAL = Duration.ofMinutes(15);

    @Override
    public String description() {
        return "This host can block the other managers from its Swarm port.";
    }

    /** Only a test that has failed counts. The executor verifies the real rules before it forces a new cluster. */
    @Override
    public Optional<Plan> findObjection(World world) {
        return findObstacle(world).map(obstacle -> new Plan.Refuse(Reason.CANNOT_QUARANTINE, obstacle));
    }

    /** Returns the test, unless there is only one other manager, which cannot be a quorum and so is never blocked. */
    static Optional<PollRequest> pollRequest(World world) {
        if (world.managers().size() <= 2) {
            return Optional.empty();
        }
        Duration interval = findObstacle(world).isPresent() ? RETRY_INTERVAL : IDLE_INTERVAL;
        return Optional.of(new PollRequest(new Query.CheckBlocking(), interval));
    }

    private static Optional<String> findObstacle(World world) {
        return world.result(new Query.CheckBlocking()).flatMap(obstacle -> obstacle);
    }
}
