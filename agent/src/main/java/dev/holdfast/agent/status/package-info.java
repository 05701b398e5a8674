/** The status of a running agent, as JSON and as text. */
@NullMarked
package dev.holdfast.agent.status;

import org.jspecify.annotations.NullMarked;
