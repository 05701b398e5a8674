/**
 * Runs the user's check scripts and hooks as child processes: without a shell, with a timeout, and optionally as
 * another user. Start reading at {@code ScriptRunner}.
 */
@NullMarked
package dev.holdfast.agent.runtime.script;

import org.jspecify.annotations.NullMarked;
