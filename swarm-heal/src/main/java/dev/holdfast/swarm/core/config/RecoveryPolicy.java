package dev.holdfast.swarm.core.config;

import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.Optional;

/**
 * The setting {@code swarm.heal.policy}, which decides what the agent may do without an operator's request. Each
 * proposed action states the {@code RequiredPolicy} that it needs. The {@link dev.holdfast.swarm.core.gate.Gate}, which
 * runs the safety checks before every action, blocks the action if this setting does not meet that requirement.
 */
public enum RecoveryPolicy implements LabeledEnum {
    /** Starts no repair, and only reports what {@link #GUARDED} would have done. */
    OBSERVE,
    /** Makes all protective repairs, but forces a new cluster only when an operator runs {@code holdfast heal now}. */
    MANUAL,
    /**
     * Makes all protective repairs, and forces a new cluster after a quorum loss if every {@link Witness} responds,
     * which shows that this host is not isolated. This is the default.
     */
    GUARDED;

    /** Returns whether the agent starts protective repairs, such as pausing a lost node or rejoining a manager. */
    public boolean repairsAutomatically() {
        return this != OBSERVE;
    }

    /** Returns whether the agent may force a new cluster, or ask another agent to, without an operator's request. */
    public boolean forcesAutomatically() {
        return reasonNotToForce().isEmpty();
    }

    /** Returns the reason with which this policy rules out an automatic forced recovery, or empty if it allows one. */
    public Optional<Reason> reasonNotToForce() {
        return switch (this) {
            case OBSERVE -> Optional.of(Reason.POLICY_OBSERVE);
            case MANUAL -> Optional.of(Reason.POLICY_MANUAL);
            case GUARDED -> Optional.empty();
        };
    }
}
