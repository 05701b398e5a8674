/** The settings of healing. */
@NullMarked
package dev.holdfast.swarm.config;

import org.jspecify.annotations.NullMarked;
