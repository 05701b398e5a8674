package dev.holdfast.swarm.condition;

import dev.holdfast.swarm.cluster.ConnectionFault;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.plan.Plan;
import dev.holdfast.swarm.plan.Reason;
import org.jspecify.annotations.Nullable;

/** The engine itself says that there is no leader; every other answer, also none, forbids a force. */
final class LeaderLost implements Condition {

    @Override
    public String sentence() {
        return "The engine says that the Swarm has no leader.";
    }

    @Override
    public @Nullable Plan objection(Situation now) {
        SwarmSnapshot seen = now.snapshot();
        if (seen == null) {
            return new Plan.Wait(Reason.FIRST_LOOK, "", now.nowNanos());
        }
        return switch (seen.state()) {
            case NO_LEADER ->
                now.isStale(seen.observedNanos())
                        ? new Plan.Refuse(Reason.STALE_EVIDENCE, "the engine was last seen too long ago")
                        : null;
            case HAS_LEADER -> new Plan.Nothing(Reason.HAS_LEADER, seen.detail());
            case DOCKER_DOWN ->
                seen.fault() == ConnectionFault.PERMISSION_DENIED
                        ? refuse(Reason.SOCKET_NOT_PERMITTED, seen)
                        : refuse(Reason.ENGINE_DOWN, seen);
            case INACTIVE -> refuse(Reason.NOT_IN_SWARM, seen);
            case LOCKED -> refuse(Reason.SWARM_LOCKED, seen);
            case WORKER -> refuse(Reason.NOT_A_MANAGER, seen);
            case STARTING -> refuse(Reason.MANAGER_STARTING, seen);
            case ELECTING -> refuse(Reason.ELECTION_RUNNING, seen);
            case BROKEN -> refuse(Reason.NODE_BROKEN, seen);
        };
    }

    private static Plan refuse(Reason reason, SwarmSnapshot seen) {
        return new Plan.Refuse(reason, seen.detail());
    }
}
