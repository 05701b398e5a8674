package dev.holdfast.swarm.api;

import java.lang.annotation.ElementType;
import java.lang.annotation.Target;

/** Marks a method that changes Docker or the kernel. Only the executor may call it. */
@Target(ElementType.METHOD)
public @interface Changes {}
