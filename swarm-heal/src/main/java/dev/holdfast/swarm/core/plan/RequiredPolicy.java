package dev.holdfast.swarm.core.plan;

import dev.holdfast.swarm.core.config.RecoveryPolicy;

/**
 * The policy under which a proposed action may run. Every {@link Plan.Act} states one, and the
 * {@link dev.holdfast.swarm.core.gate.Gate} enforces it. It belongs to the proposal rather than to the {@link Action},
 * because the same action can start a repair in one rule and finish a recovery in another.
 */
public enum RequiredPolicy {
    /**
     * The action runs under every policy, including {@code observe}. This is only for an action that an operator has
     * requested, or that finishes or undoes something that Holdfast has already started.
     */
    ANY,
    /**
     * The action starts a repair that cannot cause split-brain, so it runs under {@code manual} and {@code guarded}.
     */
    AT_LEAST_MANUAL,
    /** The action forces a new cluster without an operator's request, so it runs only under {@code guarded}. */
    GUARDED;

    public boolean isMetBy(RecoveryPolicy policy) {
        return switch (this) {
            case ANY -> true;
            case AT_LEAST_MANUAL -> policy.repairsAutomatically();
            case GUARDED -> policy.forcesAutomatically();
        };
    }
}
