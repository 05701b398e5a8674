/**
 * Evaluates the self-healing rules and applies the safety checks that all actions share, such as rate limits and quorum
 * protection. Start at {@code Gate} for the checks, and at {@code Round} for one evaluation of all rules.
 */
@NullMarked
package dev.holdfast.swarm.core.gate;

import org.jspecify.annotations.NullMarked;
