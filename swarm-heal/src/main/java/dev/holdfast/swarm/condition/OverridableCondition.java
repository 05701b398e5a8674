package dev.holdfast.swarm.condition;

/** A condition that only makes healing patient or cautious: an operator's order goes past it. */
interface OverridableCondition extends Condition {

    @Override
    default boolean yieldsToOrder() {
        return true;
    }
}
