/** Signal handling. */
@NullMarked
package dev.holdfast.agent.signals;

import org.jspecify.annotations.NullMarked;
