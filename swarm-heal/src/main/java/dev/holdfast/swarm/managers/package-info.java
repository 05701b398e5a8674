/**
 * Maintains a Swarm: bootstrap, unlock, rejoin, the number of managers, old nodes and task balance. The decisions are pure, and
 * most are in the classes named {@code ...Policy}; the keepers carry them out, one after the other.
 */
@NullMarked
package dev.holdfast.swarm.managers;

import org.jspecify.annotations.NullMarked;
