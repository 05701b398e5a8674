/**
 * The agent's configuration as immutable records, with {@link dev.holdfast.config.HoldfastConfig} at the root. The
 * package {@code loader} creates them from a file.
 */
@NullMarked
package dev.holdfast.config;

import org.jspecify.annotations.NullMarked;
