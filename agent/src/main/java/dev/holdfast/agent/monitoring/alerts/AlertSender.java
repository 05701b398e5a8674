package dev.holdfast.agent.monitoring.alerts;

import dev.holdfast.agent.failover.track.HostCertificates;
import dev.holdfast.agent.monitoring.alerts.DeliveryFailure.Reason;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.runtime.script.ScriptResult;
import dev.holdfast.agent.runtime.script.ScriptRunner;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.AlertsConfig;
import dev.holdfast.config.AlertsConfig.Program;
import dev.holdfast.config.AlertsConfig.Webhook;
import dev.holdfast.config.text.Durations;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.Socket;
import java.net.URI;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.HttpsURLConnection;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLException;

/**
 * Delivers a notification by an HTTP POST to a webhook, or by running a command. Each call makes one attempt with a
 * timeout; {@link AlertPolicy} schedules the retries.
 */
final class AlertSender {
    /**
     * The probe's connect timeout, excluding DNS. It is short, so that a probe that starts during a network partition
     * cannot succeed after the partition has ended.
     */
    private static final int PROBE_CONNECT_MILLIS = 3_000;

    private AlertSender() {}

    /** The request body of a Slack-compatible webhook. */
    record SlackPayload(String text) {}

    /** Sends the message. Returns the failure, or empty if the receiver accepted the message. */
    static Optional<DeliveryFailure> send(AlertsConfig.Receiver receiver, AlertMessage message, Duration timeout)
            throws InterruptedException {
        return callWithTimeout(timeout, () -> switch (receiver) {
            case Webhook webhook -> post(webhook, message);
            case Program program -> run(program, message, timeout);
        });
    }

    /** Checks that a webhook accepts connections, without sending anything. A command cannot be checked, so it passes. */
    static Optional<DeliveryFailure> probe(AlertsConfig.Receiver receiver, Duration timeout)
            throws InterruptedException {
        if (!(receiver instanceof Webhook(URI url, var _, boolean shared))) {
            return Optional.empty();
        }
        return callWithTimeout(timeout, () -> {
            if (shared && Webhook.resolvesToRestricted(url)) {
                return Optional.of(new DeliveryFailure(Reason.RESTRICTED, Webhook.RESTRICTION));
            }
            try (Socket socket = new Socket(Proxy.NO_PROXY)) {
                int port = url.getPort() < 0 ? url.toURL().getDefaultPort() : url.getPort();
                socket.connect(new InetSocketAddress(url.getHost(), port), PROBE_CONNECT_MILLIS);
                return Optional.empty();
            }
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
            default -> new DeliveryFailure(Reason.UNREACHABLE, "the receiver is unreachable or closed the connection");
        };
    }

    /**
     * Posts the message to a webhook. A <em>shared</em> URL is the cluster-wide one, which any member can set, so it
     * must not point to a restricted address such as a manager's Docker daemon.
     */
    private static Optional<DeliveryFailure> post(Webhook webhook, AlertMessage message)
            throws IOException, GeneralSecurityException {
        if (webhook.shared() && Webhook.resolvesToRestricted(webhook.url())) {
            return Optional.of(new DeliveryFailure(Reason.RESTRICTED, Webhook.RESTRICTION));
        }
        HttpURLConnection http = open(webhook.url());
        http.setRequestProperty("Content-Type", "application/json");
        String body = switch (webhook.format()) {
            case JSON -> JsonCodec.writeVerbatim(message);
            case SLACK -> JsonCodec.writeVerbatim(new SlackPayload(escapeForSlack(message.titleAndText())));
            case NTFY -> {
                http.setRequestProperty("Content-Type", "text/plain; charset=utf-8");
                http.setRequestProperty("X-Title", message.title());
                http.setRequestProperty("X-Tags", message.kind().label());
                http.setRequestProperty("X-Priority", message.level() == Event.Level.ERROR ? "high" : "default");
                yield message.text();
            }
        };
        byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
        // Streaming mode keeps the JDK from silently retrying the POST.
        http.setFixedLengthStreamingMode(bytes.length);
        try {
            try (OutputStream out = http.getOutputStream()) {
                out.write(bytes);
            }
            int status = http.getResponseCode();
            if (status >= 200 && status < 300) {
                return Optional.empty();
            }
            String text = status < 0 ? "the response is not HTTP" : "the receiver responded with status " + status;
            return Optional.of(new DeliveryFailure(Reason.HTTP_STATUS, text));
        } finally {
            http.disconnect();
        }
    }

    private static String escapeForSlack(String text) {
        return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;");
    }

    private static HttpURLConnection open(URI url) throws IOException, GeneralSecurityException {
        HttpURLConnection http = (HttpURLConnection) url.toURL().openConnection(Proxy.NO_PROXY);
        http.setRequestMethod("POST");
        http.setDoOutput(true);
        http.setInstanceFollowRedirects(false);
        http.setRequestProperty("User-Agent", "holdfast");
        // Do not send "Connection: close": the JDK may pool the socket anyway, and the next message would fail on it.
        if (url.getUserInfo() != null) {
            byte[] credentials = url.getUserInfo().getBytes(StandardCharsets.UTF_8);
            http.setRequestProperty(
                    "Authorization", "Basic " + Base64.getEncoder().encodeToString(credentials));
        }
        if (http instanceof HttpsURLConnection https) {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, HostCertificates.trustManagers(), null);
            https.setSSLSocketFactory(context.getSocketFactory());
        }
        return http;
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
