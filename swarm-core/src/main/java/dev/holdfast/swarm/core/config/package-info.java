/** The settings of healing. */
@NullMarked
package dev.holdfast.swarm.core.config;

import org.jspecify.annotations.NullMarked;
