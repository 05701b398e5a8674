package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;

/** The phase of an operator's {@code holdfast heal now}, which asks this host to force a new Swarm cluster. */
public enum Order {
    /** No such command is running. */
    NONE,
    /** The host probes the managers and witnesses, even if it is not the VRRP MASTER. */
    LOOK,
    /** The host may force. This phase ends after one attempt, or when the configuration is reloaded. */
    HEAL;

    Order after(Observation observation) {
        return switch (observation) {
            // A request that a reload has cancelled while it gathered evidence must not proceed to HEAL.
            case Observation.Ordered(Order next) -> next == HEAL && this != LOOK ? this : next;
            case Observation.Configured _ -> NONE;
            case Observation.Recorded(History.Entry entry)
            when this == HEAL && entry.result() != Result.RUNNING && entry.act().reason() == Reason.ORDERED -> NONE;
            default -> this;
        };
    }
}
