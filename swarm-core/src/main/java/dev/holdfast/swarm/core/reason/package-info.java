/** The named reasons that status, log, journal, metrics and tests share. */
@NullMarked
package dev.holdfast.swarm.core.reason;

import org.jspecify.annotations.NullMarked;
