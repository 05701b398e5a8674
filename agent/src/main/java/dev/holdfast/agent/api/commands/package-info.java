/**
 * The handlers that execute control socket commands in the running agent, and their request and response types. Start
 * reading at {@code ControlCommands}, which lists all commands.
 */
@NullMarked
package dev.holdfast.agent.api.commands;

import org.jspecify.annotations.NullMarked;
