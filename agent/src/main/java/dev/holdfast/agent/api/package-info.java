/**
 * The interfaces through which users and tools reach a running agent.
 *
 * <p>{@code http} is the read-only HTTP server. {@code control} implements the Unix sockets that the command line
 * connects to, and {@code commands} executes the requests that arrive there. Start reading at {@code HttpApi} or
 * {@code ControlCommands}.
 */
@NullMarked
package dev.holdfast.agent.api;

import org.jspecify.annotations.NullMarked;
