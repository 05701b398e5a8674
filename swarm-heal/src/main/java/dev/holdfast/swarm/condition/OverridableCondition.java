package dev.holdfast.swarm.condition;

/** A delay or precaution that an operator's order overrides. */
interface OverridableCondition extends Condition {

    @Override
    default boolean yieldsToOrder() {
        return true;
    }
}
