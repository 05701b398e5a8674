/** Formats the reports as JSON, and as text for a terminal. */
@NullMarked
package dev.holdfast.agent.monitoring.status.format;

import org.jspecify.annotations.NullMarked;
