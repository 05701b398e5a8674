package dev.holdfast.swarm.core.world;

import java.time.Duration;

/**
 * A question to be asked again and again.
 *
 * @param every the pause after each answer; an event or an action ends it early
 */
public record Need(Question<?> question, Duration every) {}
