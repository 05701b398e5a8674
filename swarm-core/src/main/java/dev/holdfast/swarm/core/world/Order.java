package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;

/** How far an operator's {@code heal now} has come. */
public enum Order {
    NONE,
    /** The host gathers the evidence for a force, also if it is not MASTER. */
    LOOK,
    /** It is good for one try. A change of the policy or the configuration ends it. */
    HEAL;

    Order after(Observation seen) {
        return switch (seen) {
            case Observation.Ordered(Order next) -> next == HEAL && this != LOOK ? this : next;
            case Observation.Configured _ -> NONE;
            case Observation.Recorded(History.Entry entry)
            when this == HEAL && entry.result() != Result.RUNNING && entry.act().reason() == Reason.ORDERED -> NONE;
            default -> this;
        };
    }
}
