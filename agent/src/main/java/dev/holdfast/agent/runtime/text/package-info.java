/**
 * Helpers for the agent's output. {@code TextFormat} formats plain text, {@code JsonCodec} encodes JSON,
 * {@code Printable} sanitizes untrusted strings, and {@code HostCommands} rewrites suggested commands for hosts that
 * run the container.
 */
@NullMarked
package dev.holdfast.agent.runtime.text;

import org.jspecify.annotations.NullMarked;
