package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.history.HistoryRecorder;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.agent.runtime.schedule.Scheduler;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.config.AlertsConfig;
import java.net.InetSocketAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The entry point for alerting: sends notifications about the cluster's problems to the configured receivers, a webhook
 * and a command. Each receiver has its own {@link Notifier}, so a failing receiver delays neither the agent nor the
 * other receiver.
 */
public final class Alerts {
    private static final Logger LOG = LoggerFactory.getLogger(Alerts.class);

    /**
     * The result of sending a test notification to one receiver.
     *
     * @param receiver the receiver's configuration key, such as {@code alerts.url}
     * @param format the payload format of a webhook
     * @param failure why the delivery failed; empty if it succeeded
     * @param output the error output of a failed command
     */
    public record TestResult(String receiver, Optional<String> format, Optional<String> failure, List<String> output) {}

    /** The result of {@code alerts test}. */
    public record TestResults(List<TestResult> results) {}

    private final Notifier webhook;
    private final Notifier program;

    /** {@code httpAddress} returns the configured address of the HTTP server, for the links to the runbooks. */
    public Alerts(HistoryRecorder history, Supplier<InetSocketAddress> httpAddress, Scheduler scheduler) {
        webhook = new Notifier("alerts-url", history, httpAddress, scheduler);
        program = new Notifier("alerts-command", history, httpAddress, scheduler);
    }

    /** Sets the receivers, at the start and at each reload. */
    public void apply(AlertsConfig config) {
        webhook.setReceiver(config.webhook());
        program.setReceiver(config.program());
    }

    /** Submits the tracker's latest state. Must be called every few seconds, and never blocks. */
    public void update(Problems problems) {
        webhook.update(problems);
        program.update(problems);
    }

    /** Returns whether no notification is pending, in which case the caller may poll the cluster less often. */
    public boolean isIdle() {
        return webhook.isIdle() && program.isIdle();
    }

    /**
     * Notifies a webhook that it has been replaced, with one attempt in the background. Only one host should call
     * this.
     */
    public void notifyFormerReceiver(AlertsConfig.Webhook former, String host, String text) {
        AlertMessage message = new AlertMessage(
                AlertMessage.Kind.NOTICE,
                Event.Level.WARNING,
                "Holdfast no longer sends notifications to this URL",
                HostCommands.adapt(text),
                List.of(),
                Instant.now(),
                host);
        Thread.ofVirtual().name("alerts-former").start(() -> {
            try {
                webhook.deliver(former, message)
                        .ifPresent(failure -> LOG.warn(
                                "Could not notify the previous alert URL that it has been replaced: {}", failure));
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
    }

    /** Sends a test notification to each receiver, and waits for the results. */
    public TestResults sendTestMessage(String host) throws InterruptedException {
        AlertMessage message = new AlertMessage(
                AlertMessage.Kind.TEST,
                Event.Level.INFO,
                "Test notification from Holdfast",
                "Notifications from " + host + " reach this receiver. No action is needed.",
                List.of(),
                Instant.now(),
                host);
        List<TestResult> results = new ArrayList<>();
        for (Notifier notifier : List.of(webhook, program)) {
            Optional<? extends AlertsConfig.Receiver> receiver = notifier.receiver();
            if (receiver.isPresent()) {
                Optional<DeliveryFailure> failure = notifier.deliver(receiver.get(), message);
                results.add(new TestResult(
                        receiver.get().toString(),
                        receiver.get() instanceof AlertsConfig.Webhook hook
                                ? Optional.of(hook.format().label())
                                : Optional.empty(),
                        failure.map(DeliveryFailure::toString),
                        failure.map(DeliveryFailure::output).orElse(List.of())));
            }
        }
        return new TestResults(results);
    }

    /** Returns the combined delivery statistics of both receivers. */
    public AlertStatus status() {
        AlertStatus webhookStatus = webhook.status();
        AlertStatus programStatus = program.status();
        Map<String, String> failing = new TreeMap<>(webhookStatus.failing());
        failing.putAll(programStatus.failing());
        return new AlertStatus(
                Stream.concat(webhookStatus.receivers().stream(), programStatus.receivers().stream())
                        .toList(),
                webhookStatus.delivered() + programStatus.delivered(),
                webhookStatus.failed() + programStatus.failed(),
                failing);
    }
}
