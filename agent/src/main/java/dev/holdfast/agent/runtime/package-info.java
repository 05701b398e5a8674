/** Process infrastructure that all other packages use: logging, scheduling, scripts, systemd and reloads. */
@NullMarked
package dev.holdfast.agent.runtime;

import org.jspecify.annotations.NullMarked;
