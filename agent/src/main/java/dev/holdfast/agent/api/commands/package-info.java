/**
 * The handlers that execute control socket commands in the running agent, and their request and response types.
 */
@NullMarked
package dev.holdfast.agent.api.commands;

import org.jspecify.annotations.NullMarked;
