/** Makes text from outside safe to show. */
@NullMarked
package dev.holdfast.agent.text;

import org.jspecify.annotations.NullMarked;
