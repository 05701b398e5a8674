package dev.holdfast.swarm.core.force;

/**
 * Marks a precondition of a forced recovery that an operator can skip with {@code holdfast heal now}. Only delays and
 * precautions are overridable. A condition that prevents certain damage implements {@link ForceCondition} directly.
 */
interface OverridableCondition extends ForceCondition {}
