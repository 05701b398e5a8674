package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;

/** The phase of an operator's {@code holdfast heal now}, which asks this host to force a new Swarm cluster. */
public enum OperatorRequest {
    /** No such command is running. */
    IDLE,
    /** The host probes the managers and witnesses, even if it is not the VRRP MASTER. */
    GATHER_EVIDENCE,
    /** The host may force. This phase ends after one attempt, or when the configuration is reloaded. */
    HEAL;

    OperatorRequest update(Observation observation) {
        return switch (observation) {
            // A request that a reload has cancelled while it gathered evidence must not proceed to HEAL.
            case Observation.OperatorRequested(OperatorRequest next) ->
                next == HEAL && this != GATHER_EVIDENCE ? this : next;
            case Observation.ConfigReloaded _ -> IDLE;
            case Observation.ActionRecorded(ActionHistory.Entry entry)
            when this == HEAL && entry.result() != Result.RUNNING && entry.act().reason() == Reason.ORDERED -> IDLE;
            default -> this;
        };
    }
}
