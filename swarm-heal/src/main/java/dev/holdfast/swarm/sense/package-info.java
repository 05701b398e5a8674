/**
 * Sensors, which do the I/O for the queries that the rules request. They make no decisions and do not change Docker.
 * Start at {@link dev.holdfast.swarm.sense.Sensors}.
 */
@NullMarked
package dev.holdfast.swarm.sense;

import org.jspecify.annotations.NullMarked;
