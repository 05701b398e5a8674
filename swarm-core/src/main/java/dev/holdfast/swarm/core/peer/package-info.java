/**
 * The messages that agents exchange, and the state that they replicate. The {@code peer-channel} module provides
 * transport and authentication.
 */
@NullMarked
package dev.holdfast.swarm.core.peer;

import org.jspecify.annotations.NullMarked;
