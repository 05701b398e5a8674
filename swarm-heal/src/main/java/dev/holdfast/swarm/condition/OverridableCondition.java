package dev.holdfast.swarm.condition;

/** A delay or precaution that an operator's order overrides. Never a condition that prevents damage. */
interface OverridableCondition extends Condition {}
