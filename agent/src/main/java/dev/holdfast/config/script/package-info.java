/**
 * The commands that users configure as hooks and health checks, and the static safety checks on them: who can change a
 * script, who can run it, and whether it would interfere with Holdfast. Nothing in this package executes a script.
 */
@NullMarked
package dev.holdfast.config.script;

import org.jspecify.annotations.NullMarked;
