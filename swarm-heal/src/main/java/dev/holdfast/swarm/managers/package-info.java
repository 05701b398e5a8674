/**
 * Maintains the managers of a Swarm: replaces those that died, and unlocks a locked one. The decisions are pure, and
 * most are in the classes named {@code ...Policy}; the keepers carry them out, one after the other.
 */
@NullMarked
package dev.holdfast.swarm.managers;

import org.jspecify.annotations.NullMarked;
