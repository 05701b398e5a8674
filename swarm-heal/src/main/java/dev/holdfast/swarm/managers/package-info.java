/**
 * Maintains a Swarm: rejoining, the number of managers, and old nodes. The decisions are pure, and
 * most are in the classes named {@code ...Policy}; the keepers carry them out, one after the other.
 */
@NullMarked
package dev.holdfast.swarm.managers;

import org.jspecify.annotations.NullMarked;
