/**
 * Support for the ahead-of-time (AOT) cache, which makes the JVM start faster. {@code AotCache} detects a cache that
 * the JVM ignores, and {@code TrainingDocker} helps to create the cache.
 */
@NullMarked
package dev.holdfast.agent.runtime.jvm;

import org.jspecify.annotations.NullMarked;
