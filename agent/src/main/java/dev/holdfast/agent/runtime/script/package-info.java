/**
 * Runs the check scripts and hooks of the configuration as child processes: without a shell, with a timeout, and
 * optionally as another user.
 */
@NullMarked
package dev.holdfast.agent.runtime.script;

import org.jspecify.annotations.NullMarked;
