/**
 * The reconciliation loop of self-healing: it schedules queries, evaluates the rules on their results, and executes the
 * admitted actions. Start at {@link dev.holdfast.swarm.loop.Reconciler}.
 */
@NullMarked
package dev.holdfast.swarm.loop;

import org.jspecify.annotations.NullMarked;
