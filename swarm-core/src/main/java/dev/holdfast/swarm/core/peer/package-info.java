/**
 * The messages between agents about the Swarm. Transport and authentication are
 * elsewhere.
 */
@NullMarked
package dev.holdfast.swarm.core.peer;

import org.jspecify.annotations.NullMarked;
