package dev.holdfast.agent.notify;

import java.time.Instant;

/** An event and its time. */
record StampedEvent(Instant time, NotifyEvent event) {}
