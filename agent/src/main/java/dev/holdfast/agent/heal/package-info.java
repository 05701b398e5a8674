/** Starts, reloads and stops healing, and gives it what it needs of this host. */
@NullMarked
package dev.holdfast.agent.heal;

import org.jspecify.annotations.NullMarked;
