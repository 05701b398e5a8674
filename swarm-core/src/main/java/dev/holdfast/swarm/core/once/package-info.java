/** The lease of tasks that must not run twice. It is the one decision outside of the loop, because it can't wait for the executor. */
@NullMarked
package dev.holdfast.swarm.core.once;

import org.jspecify.annotations.NullMarked;
