/** Small repairs of Docker's networking that stop no task. */
@NullMarked
package dev.holdfast.swarm.repair;

import org.jspecify.annotations.NullMarked;
