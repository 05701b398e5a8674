/**
 * Runs the healing of a Docker Swarm. Its decisions are in {@code swarm-core}.
 */
@NullMarked
package dev.holdfast.swarm;

import org.jspecify.annotations.NullMarked;
