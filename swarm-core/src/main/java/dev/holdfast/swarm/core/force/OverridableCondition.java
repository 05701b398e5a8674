package dev.holdfast.swarm.core.force;

/** A delay or precaution that an operator's order overrides. Never a condition that prevents damage. */
interface OverridableCondition extends Condition {}
