/**
 * Promises between agents. Policy {@code quorum} needs them from a majority before a force. The rules are a pure state
 * machine; {@code docs/contributing/promises.md} explains why they are safe.
 */
@NullMarked
package dev.holdfast.swarm.promise;

import org.jspecify.annotations.NullMarked;
