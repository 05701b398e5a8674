package dev.holdfast.swarm.api;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/**
 * Marks a method that changes the state of Docker or the kernel. An architecture test allows only the executor
 * and its watchdog process to call such methods, so that no change bypasses the safety checks and the journal.
 */
@Target(ElementType.METHOD)
public @interface Mutating {}
