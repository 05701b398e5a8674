/**
 * The immutable settings for self-healing, which come from the {@code swarm} section of the configuration file. Start
 * with {@code SwarmConfig}.
 */
@NullMarked
package dev.holdfast.swarm.core.config;

import org.jspecify.annotations.NullMarked;
