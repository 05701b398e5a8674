/** The agent's run directory, and the Unix socket protocol through which the command line controls the agent. */
@NullMarked
package dev.holdfast.agent.api.control;

import org.jspecify.annotations.NullMarked;
