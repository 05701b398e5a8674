/**
 * Creates a host's first configuration for {@code holdfast init} and {@code holdfast join}: inspects the host
 * and its network, derives defaults, and writes the files.
 */
@NullMarked
package dev.holdfast.agent.cli.init;

import org.jspecify.annotations.NullMarked;
