/** Keeps the virtual machine small and quick to start. */
@NullMarked
package dev.holdfast.agent.jvm;

import org.jspecify.annotations.NullMarked;
