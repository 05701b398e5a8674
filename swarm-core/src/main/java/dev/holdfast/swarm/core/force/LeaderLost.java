package dev.holdfast.swarm.core.force;

import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import org.jspecify.annotations.Nullable;

/** The engine itself must report that there is no leader. Any other answer, or no answer, forbids a force. */
final class LeaderLost implements Condition {

    @Override
    public String sentence() {
        return "The engine says that the Swarm has no leader.";
    }

    @Override
    public @Nullable Plan objection(World world) {
        SwarmSnapshot snapshot = world.engine().snapshot();
        if (snapshot == null) {
            return new Plan.Wait(Reason.FIRST_LOOK, "", world.now());
        }
        return switch (snapshot.state()) {
            case NO_LEADER -> null;
            case HAS_LEADER -> new Plan.Nothing(Reason.HAS_LEADER, snapshot.detail());
            case DOCKER_DOWN ->
                snapshot.fault() == ConnectionFault.PERMISSION_DENIED
                        ? refuse(Reason.SOCKET_NOT_PERMITTED, snapshot)
                        : refuse(Reason.ENGINE_DOWN, snapshot);
            case INACTIVE -> refuse(Reason.NOT_IN_SWARM, snapshot);
            case LOCKED -> refuse(Reason.SWARM_LOCKED, snapshot);
            case WORKER -> refuse(Reason.NOT_A_MANAGER, snapshot);
            case STARTING -> refuse(Reason.MANAGER_STARTING, snapshot);
            case ELECTING -> refuse(Reason.ELECTION_RUNNING, snapshot);
            case BROKEN -> refuse(Reason.NODE_BROKEN, snapshot);
        };
    }

    private static Plan refuse(Reason reason, SwarmSnapshot snapshot) {
        return new Plan.Refuse(reason, snapshot.detail());
    }
}
