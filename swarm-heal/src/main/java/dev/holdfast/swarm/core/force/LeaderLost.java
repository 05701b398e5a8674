package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Allows a forced recovery only if Docker explicitly reports that the Swarm has no leader. Any other response,
 * including a timeout, does not prove that the quorum is lost: the daemon may merely be overloaded.
 */
final class LeaderLost implements ForceCondition {

    @Override
    public String description() {
        return "Docker reports that the Swarm has no leader.";
    }

    @Override
    public Optional<Plan> findObjection(World world) {
        Optional<SwarmSnapshot> snapshot = world.docker().snapshot();
        if (snapshot.isEmpty()) {
            return Optional.of(new Plan.Wait(Reason.AWAITING_FIRST_POLL, world.now()));
        }
        return checkState(snapshot.get());
    }

    private static Optional<Plan> checkState(SwarmSnapshot snapshot) {
        return switch (snapshot.state()) {
            case NO_LEADER -> Optional.empty();
            case HAS_LEADER -> Optional.of(new Plan.Nothing(Reason.HAS_LEADER, snapshot.detail()));
            case DOCKER_DOWN -> {
                boolean permissionDenied = snapshot.hasFault(ConnectionFault.PERMISSION_DENIED);
                yield refuse(permissionDenied ? Reason.SOCKET_NOT_PERMITTED : Reason.DOCKER_UNAVAILABLE, snapshot);
            }
            case INACTIVE -> refuse(Reason.NOT_IN_SWARM, snapshot);
            case LOCKED -> refuse(Reason.SWARM_LOCKED, snapshot);
            case WORKER -> refuse(Reason.NOT_A_MANAGER, snapshot);
            case STARTING -> refuse(Reason.MANAGER_STARTING, snapshot);
            case ELECTING -> refuse(Reason.ELECTION_RUNNING, snapshot);
            case BROKEN -> refuse(Reason.NODE_BROKEN, snapshot);
        };
    }

    private static Optional<Plan> refuse(Reason reason, SwarmSnapshot snapshot) {
        return Optional.of(new Plan.Refuse(reason, snapshot.detail()));
    }
}
