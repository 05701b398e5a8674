/** A check that the agent's JVM uses its AOT cache, which makes it start faster. */
@NullMarked
package dev.holdfast.agent.runtime.jvm;

import org.jspecify.annotations.NullMarked;
