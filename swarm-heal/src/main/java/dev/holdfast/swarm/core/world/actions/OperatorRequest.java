package dev.holdfast.swarm.core.world.actions;

import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Observation;

/**
 * The phase of an operator's {@code holdfast heal now}, which asks this host to force a new Swarm cluster.
 *
 * <p>The command advances from {@code IDLE} through {@code GATHER_EVIDENCE} to {@code HEAL}. A reload of the
 * configuration cancels it in any phase.
 */
public enum OperatorRequest {
    /** No such command is running. */
    IDLE,
    /** The host probes the managers and witnesses, even if it is not the VRRP MASTER. */
    GATHER_EVIDENCE,
    /** The host may force a new cluster. This phase ends after one attempt, or when the configuration is reloaded. */
    HEAL;

    public OperatorRequest update(Observation observation) {
        return switch (observation) {
            case Observation.OperatorRequested(OperatorRequest next) -> canAdvanceTo(next) ? next : this;
            case Observation.ConfigReloaded _ -> IDLE;
            case Observation.ActionRecorded(ActionHistory.Entry entry)
            when this == HEAL && endsRequestedAttempt(entry) -> IDLE;
            default -> this;
        };
    }

    /**
     * If a reload has reset the phase while the command gathered evidence, the command must not go on to force a new
     * cluster.
     */
    private boolean canAdvanceTo(OperatorRequest next) {
        return next != HEAL || this == GATHER_EVIDENCE;
    }

    private static boolean endsRequestedAttempt(ActionHistory.Entry entry) {
        return entry.result() != Result.RUNNING && entry.act().reason() == Reason.OPERATOR_REQUEST;
    }
}
