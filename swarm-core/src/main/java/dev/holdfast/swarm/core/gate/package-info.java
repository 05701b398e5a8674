/** What every action must pass, whichever rule wants it. */
@NullMarked
package dev.holdfast.swarm.core.gate;

import org.jspecify.annotations.NullMarked;
