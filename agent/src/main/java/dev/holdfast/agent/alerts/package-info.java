/** Delivers messages to people, by a webhook or a command. */
@NullMarked
package dev.holdfast.agent.alerts;

import org.jspecify.annotations.NullMarked;
