/** Decides which findings are expected, for example because a host is rebooting. Start at {@code Triage}. */
@NullMarked
package dev.holdfast.agent.monitoring.status.triage;

import org.jspecify.annotations.NullMarked;
