/**
 * The agent as a process: its entry point, and the wiring that connects the subpackages.
 *
 * <p>Start reading at {@code Components}, which creates and connects all components, and at {@code Agent}, which
 * starts, reloads and stops them. {@code Main} runs the command line, and for {@code holdfast run},
 * {@code AgentSignalLoop} turns signals into calls to the agent.
 *
 * <p>The subpackages are layers, each of which may use only those before it: {@code runtime}, {@code failover},
 * {@code cluster}, {@code monitoring}, {@code api} and {@code cli}.
 */
@NullMarked
package dev.holdfast.agent;

import org.jspecify.annotations.NullMarked;
