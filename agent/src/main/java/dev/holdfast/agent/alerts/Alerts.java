package dev.holdfast.agent.alerts;

import dev.holdfast.agent.config.AlertsConfig;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.status.AlertStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Sends messages to the receivers of this host. One that fails holds up neither the agent nor the other. */
public final class Alerts implements AutoCloseable {
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(2);

    /**
     * The result of a test for one receiver.
     *
     * @param failure empty if the message was taken
     * @param output what a command complained of
     */
    public record Trial(String receiver, String failure, List<String> output) {}

    /** The result of {@code alerts test}. */
    public record Trials(List<Trial> trials) {}

    private final Outbox webhook = new Outbox(Outbox.Limits.USUAL);
    private final Outbox program = new Outbox(Outbox.Limits.USUAL);

    /** Sets the receivers, at the start and at each reload. */
    public void apply(AlertsConfig config) {
        webhook.apply(config.webhook());
        program.apply(config.program());
    }

    /** Queues a message and returns at once: false if this host has no receiver. */
    public boolean send(Event event) {
        Message message = new Message(
                event.kind().label(), event.kind().level(), event.key(), event.text(), event.at(), event.host());
        webhook.add(message);
        program.add(message);
        return status().enabled();
    }

    /** Tries each receiver once, and waits for it. */
    public Trials test(String host) throws InterruptedException {
        Message message = new Message(
                "test",
                Event.Level.INFO,
                host,
                "This is a test. Messages from " + host + " reach you.",
                Instant.now(),
                host);
        List<Trial> trials = new ArrayList<>();
        for (Outbox outbox : List.of(webhook, program)) {
            AlertsConfig.Receiver receiver = outbox.receiver().orElse(null);
            if (receiver != null) {
                Optional<Failure> failure = outbox.deliver(receiver, message);
                trials.add(new Trial(
                        receiver.toString(),
                        failure.map(Failure::toString).orElse(""),
                        failure.map(Failure::output).orElse(List.of())));
            }
        }
        return new Trials(trials);
    }

    /** {@return the sum over the receivers} */
    public AlertStatus status() {
        AlertStatus one = webhook.status();
        AlertStatus other = program.status();
        Map<String, String> failing = new TreeMap<>(one.failing());
        failing.putAll(other.failing());
        return new AlertStatus(
                one.enabled() || other.enabled(),
                one.delivered() + other.delivered(),
                one.failed() + other.failed(),
                one.dropped() + other.dropped(),
                failing);
    }

    @Override
    public void close() {
        try {
            webhook.close(STOP_TIMEOUT);
            program.close(STOP_TIMEOUT);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
