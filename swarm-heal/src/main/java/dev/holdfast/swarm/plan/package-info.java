/** What to do and why: the plans, actions and reasons that status, log, journal and metrics share. */
@NullMarked
package dev.holdfast.swarm.plan;

import org.jspecify.annotations.NullMarked;
