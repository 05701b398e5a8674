/** What to do and why: the plans and actions that status, log, journal and metrics share. */
@NullMarked
package dev.holdfast.swarm.core.plan;

import org.jspecify.annotations.NullMarked;
