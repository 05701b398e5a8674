/**
 * The agent's run directory, and the Unix socket protocol through which the command line controls the agent. Start
 * reading at {@code ControlServer}, which describes the protocol. {@code ControlClient} is its other end.
 */
@NullMarked
package dev.holdfast.agent.api.control;

import org.jspecify.annotations.NullMarked;
