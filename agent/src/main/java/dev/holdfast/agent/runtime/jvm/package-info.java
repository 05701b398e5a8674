/**
 * Tuning of the agent's JVM: heap trimming for a small footprint, and a check of the AOT cache for fast startup.
 */
@NullMarked
package dev.holdfast.agent.runtime.jvm;

import org.jspecify.annotations.NullMarked;
