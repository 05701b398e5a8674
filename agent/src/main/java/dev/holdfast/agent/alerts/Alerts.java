package dev.holdfast.agent.alerts;

import dev.holdfast.agent.config.AlertsConfig;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.history.Recorder;
import dev.holdfast.agent.schedule.Scheduler;
import dev.holdfast.agent.status.AlertStatus;
import dev.holdfast.agent.status.ClusterReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends messages to the receivers of this host. One that fails holds up neither the agent nor the other. */
public final class Alerts {
    private static final Logger LOG = LoggerFactory.getLogger(Alerts.class);

    /**
     * The result of a test for one receiver.
     *
     * @param failure empty if the message was taken
     * @param output what a command complained of
     */
    public record Trial(String receiver, String failure, List<String> output) {}

    /** The result of {@code alerts test}. */
    public record Trials(List<Trial> trials) {}

    private final Notifier webhook;
    private final Notifier program;

    public Alerts(Recorder history, Scheduler scheduler) {
        webhook = new Notifier("alerts-url", history, scheduler);
        program = new Notifier("alerts-command", history, scheduler);
    }

    /** Sets the receivers, at the start and at each reload. */
    public void apply(AlertsConfig config) {
        webhook.apply(config.webhook());
        program.apply(config.program());
    }

    /**
     * Takes the cluster's latest status, every few seconds. Never blocks.
     *
     * @param linkDown whether all interfaces that VRRP uses on this host are down
     */
    public void update(ClusterReport report, boolean linkDown) {
        ClusterState cluster = new ClusterState(report, linkDown);
        webhook.update(cluster);
        program.update(cluster);
    }

    /** Returns whether no message is in preparation, so that an older status will do. */
    public boolean isIdle() {
        return webhook.isIdle() && program.isIdle();
    }

    /** Makes one attempt, in the background, to tell a URL that it has been replaced. Only one host should call this. */
    public void tellFormerReceiver(AlertsConfig.Webhook former, String host, String text) {
        Message message = new Message(
                Message.Kind.NOTICE,
                Event.Level.WARNING,
                "Messages no longer come here",
                text,
                List.of(),
                Instant.now(),
                host);
        Thread.ofVirtual().name("alerts-former").start(() -> {
            try {
                webhook.deliver(former, message)
                        .ifPresent(why -> LOG.warn("The former alert URL was not told of the change: {}", why));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Tries each receiver once, and waits for it. */
    public Trials test(String host) throws InterruptedException {
        Message message = new Message(
                Message.Kind.TEST,
                Event.Level.INFO,
                "Test from Holdfast",
                "This is a test. Messages from " + host + " reach you.",
                List.of(),
                Instant.now(),
                host);
        List<Trial> trials = new ArrayList<>();
        for (Notifier notifier : List.of(webhook, program)) {
            AlertsConfig.Receiver receiver = notifier.receiver().orElse(null);
            if (receiver != null) {
                Optional<Failure> failure = notifier.deliver(receiver, message);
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
                Stream.concat(one.receivers().stream(), other.receivers().stream())
                        .toList(),
                one.delivered() + other.delivered(),
                one.failed() + other.failed(),
                failing);
    }
}
