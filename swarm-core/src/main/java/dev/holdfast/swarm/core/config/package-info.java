/**
 * The immutable settings of Swarm healing, which come from the {@code swarm} section of the configuration file.
 */
@NullMarked
package dev.holdfast.swarm.core.config;

import org.jspecify.annotations.NullMarked;
