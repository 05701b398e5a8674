/** All that follows a force. */
@NullMarked
package dev.holdfast.swarm.core.recovery;

import org.jspecify.annotations.NullMarked;
