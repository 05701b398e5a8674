/** When a new cluster may be forced, and by which host. */
@NullMarked
package dev.holdfast.swarm.core.force;

import org.jspecify.annotations.NullMarked;
