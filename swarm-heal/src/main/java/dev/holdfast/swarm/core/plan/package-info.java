/**
 * The output of the self-healing rules. A {@code Plan} is a decision with its reason, an {@code Operation} is a
 * concrete change to Docker or the kernel, and {@code Action} lists the kinds of operation with their limits and risks.
 */
@NullMarked
package dev.holdfast.swarm.core.plan;

import org.jspecify.annotations.NullMarked;
