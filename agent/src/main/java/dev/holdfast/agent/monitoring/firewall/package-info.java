/** Sends test packets between agents, so that {@code holdfast doctor} can report blocked traffic. */
@NullMarked
package dev.holdfast.agent.monitoring.firewall;

import org.jspecify.annotations.NullMarked;
