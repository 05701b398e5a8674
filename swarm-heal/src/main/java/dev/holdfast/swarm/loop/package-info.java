/** The one loop of healing: sensors, world, rules, gate, executor. Start at {@link dev.holdfast.swarm.loop.Reconciler}. */
@NullMarked
package dev.holdfast.swarm.loop;

import org.jspecify.annotations.NullMarked;
