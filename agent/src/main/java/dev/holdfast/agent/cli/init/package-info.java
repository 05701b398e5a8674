/**
 * Derives, renders and writes a host's first configuration for {@code holdfast init} and {@code holdfast join}.
 */
@NullMarked
package dev.holdfast.agent.cli.init;

import org.jspecify.annotations.NullMarked;
