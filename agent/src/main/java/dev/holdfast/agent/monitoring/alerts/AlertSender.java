package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.failover.track.HostCertificates;
import dev.holdfast.agent.monitoring.alerts.DeliveryFailure.Reason;
import dev.holdfast.agent.runtime.script.ScriptResult;
import dev.holdfast.agent.runtime.script.ScriptRunner;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.AlertsConfig.Program;
import dev.holdfast.config.AlertsConfig.Webhook;
import dev.holdfast.config.text.Durations;
import java.net.UnknownHostException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLException;
import org.apache.hc.client5.http.ClientProtocolException;

/**
 * Delivers a notification by an HTTP POST to a webhook, or by running a command. Each call makes one attempt with a
 * timeout; {@link AlertPolicy} schedules the retries.
 */
final class AlertSender {
    private static final Optional<DeliveryFailure> RESTRICTED =
            Optional.of(new DeliveryFailure(Reason.RESTRICTED, Webhook.RESTRICTION));

    private AlertSender() {}

    /** Sends the message. Returns the failure, or empty if the receiver accepted the message. */
    static Optional<DeliveryFailure> send(AlertsConfig.Receiver receiver, AlertMessage message, Duration timeout)
            throws InterruptedException {
        return callWithTimeout(timeout, () -> switch (receiver) {
            case Webhook webhook -> isRestricted(webhook) ? RESTRICTED : WebhookClient.SYSTEM.post(webhook, message);
            case Program program -> run(program, message, timeout);
        });
    }

    /** Checks that a webhook accepts connections, without sending anything. A command cannot be checked, so it passes. */
    static Optional<DeliveryFailure> probe(AlertsConfig.Receiver receiver, Duration timeout)
            throws InterruptedException {
        if (!(receiver instanceof Webhook webhook)) {
            return Optional.empty();
        }
        return callWithTimeout(timeout, () -> {
            if (isRestricted(webhook)) {
                return RESTRICTED;
            }
            WebhookClient.SYSTEM.connect(webhook.url());
            return Optional.empty();
        });
    }

    private static Optional<DeliveryFailure> callWithTimeout(Duration timeout, Callable<Optional<DeliveryFailure>> call)
            throws InterruptedException {
        FutureTask<Optional<DeliveryFailure>> task = new FutureTask<>(call);
        Thread.ofVirtual().name("alert").start(task);
        try {
            return task.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (TimeoutException e) {
            return Optional.of(new DeliveryFailure(Reason.TIMEOUT, "no response within " + Durations.format(timeout)));
        } catch (ExecutionException e) {
            return Optional.of(toFailure(Objects.requireNonNullElse(e.getCause(), e)));
        } finally {
            // Interrupting the virtual thread closes its socket or kills its command.
            task.cancel(true);
        }
    }

    /** Classifies an exception. Its message is never used, because that may quote the secret URL. */
    private static DeliveryFailure toFailure(Throwable cause) {
        return switch (cause) {
            case UnknownHostException _ ->
                new DeliveryFailure(Reason.UNKNOWN_HOST, "the receiver's host name cannot be resolved");
            case SSLException _, GeneralSecurityException _ ->
                DeliveryFailure.ofTls(HostCertificates.isMissingFromContainer());
            case ClientProtocolException _ -> new DeliveryFailure(Reason.HTTP_STATUS, "the response is not HTTP");
            default -> new DeliveryFailure(Reason.UNREACHABLE, "the receiver is unreachable or closed the connection");
        };
    }

    /**
     * A <em>shared</em> URL is the cluster-wide one, which any member can set, so it must not point to a restricted
     * address such as a manager's Docker daemon.
     */
    private static boolean isRestricted(Webhook webhook) throws UnknownHostException {
        return webhook.shared() && Webhook.resolvesToRestricted(webhook.url());
    }

    private static Optional<DeliveryFailure> run(Program program, AlertMessage message, Duration timeout)
            throws InterruptedException {
        // mail(1) executes input lines that begin with a tilde, so such lines are indented.
        String stdin = message.titleAndText().replace("\n~", "\n ~") + "\n";
        Map<String, String> environment = Map.ofEntries(
                Map.entry("HOLDFAST_KIND", message.kind().label()),
                Map.entry("HOLDFAST_LEVEL", message.level().label()),
                Map.entry("HOLDFAST_TITLE", message.title()),
                Map.entry("HOLDFAST_TEXT", message.text()),
                Map.entry("HOLDFAST_JSON", JsonCodec.writeVerbatim(message)));
        List<ScriptResult> results = new ArrayList<>();
        ScriptRunner.run(
                program.command(),
                new ScriptRunner.Input(stdin, environment),
                /* user= */ Optional.empty(),
                program.writers(),
                /* mayForce= */ false,
                timeout,
                results::add);
        return results.stream()
                .filter(result -> !result.isSuccess())
                .map(result -> new DeliveryFailure(Reason.COMMAND_FAILED, result.describe(), result.stderrLines()))
                .findFirst();
    }
}
