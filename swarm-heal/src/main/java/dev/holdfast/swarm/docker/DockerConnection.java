package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.httpclient5.ApacheDockerHttpClient;
import com.github.dockerjava.transport.DockerHttpClient;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.HttpURLConnection;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The agent's HTTP client for the Docker daemon, built on docker-java's transport. Each request has its own
 * connection, thread and deadline, so a hanging request delays no other. Interrupting the caller cancels its
 * request. The client is thread-safe, and needs no closing because nothing stays open between requests.
 *
 * <p>Paths get the daemon's own API version as their prefix. Docker has deprecated paths without a version, and no
 * fixed version is accepted by all supported daemons.
 *
 * <p>The bodies of requests and of successful responses may contain join tokens, so they never appear in logs or
 * failures.
 */
public final class DockerConnection {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TIMEOUT_MARGIN = Duration.ofMillis(500);
    private static final int MAX_ERROR_BYTES = 16 << 10;
    /** Matches API paths without an object ID, such as {@code /info} and {@code /swarm/init}. */
    private static final Pattern PATH_WITHOUT_ID = Pattern.compile("/\\w+|/swarm/\\w+|/containers/(json|create)");
    /** Matches API paths such as {@code /nodes/ID/update}, and captures the parts before and after the ID. */
    private static final Pattern PATH_WITH_ID =
            Pattern.compile("^(?<type>/\\w+)/.*?(?<verb>/(json|start|stop|wait|update|connect))?$");

    /** Matches a tag, or a whole element whose content a browser would not show. */
    private static final Pattern HTML_MARKUP =
            Pattern.compile("(?is)<(head|style|script)\\b.*?(</\\1>|$)|<[a-z/!][^<>]*>");

    private final URI dockerHost;
    private final DockerRequestListener listener;
    private @Nullable DockerHttpClient transport;

    /** A prefix such as {@code /v1.41}. It is null before the first response, and empty if a proxy hides the version. */
    private volatile @Nullable String versionPrefix;

    /** Parses the body of a successful response. */
    interface BodyReader<T> {
        T read(InputStream body) throws IOException;
    }

    /** Creates a client without connecting yet. */
    public DockerConnection(URI dockerHost) {
        this(dockerHost, (_, _, _, _) -> {});
    }

    /** Creates a client that reports each request to the listener. */
    public DockerConnection(URI dockerHost, DockerRequestListener listener) {
        this.dockerHost = dockerHost;
        this.listener = listener;
    }

    public URI dockerHost() {
        return dockerHost;
    }

    /** Creates the transport lazily, because loading its classes would delay the agent's start. */
    private synchronized DockerHttpClient transport() {
        if (transport == null) {
            transport = createTransport();
        }
        return transport;
    }

    private DockerHttpClient createTransport() {
        return new ApacheDockerHttpClient.Builder()
                .dockerHost(dockerHost)
                // The pool is unlimited, so that no request waits for another. There are few callers, and each makes
                // one request at a time.
                .maxConnections(Integer.MAX_VALUE)
                .connectionTimeout(CONNECT_TIMEOUT)
                // Without an SSL context, the client loads all system certificates. A Unix socket needs none, so it
                // gets a dummy context. Null selects the default.
                .sslConfig(() -> "unix".equals(dockerHost.getScheme()) ? new SSLContext(null, null, "none") {} : null)
                .build();
    }

    /**
     * Sends a request and waits for the response. The transport's own timeout does not apply to Unix sockets, so the
     * exchange runs on a separate thread, and interrupting that thread closes the socket.
     */
    <T> ApiReply<T> send(String method, String path, Optional<JsonNode> body, Duration timeout, BodyReader<T> reader) {
        if (Thread.currentThread().isInterrupted()) {
            return new ApiReply.NotSent<>();
        }
        long startNanos = System.nanoTime();
        ApiReply<T> reply = exchangeWithTimeout(method, path, body, timeout, reader);
        // The event stream stays open on purpose, so its duration is not a latency.
        if (!path.startsWith("/events")) {
            listener.onRequestCompleted(
                    method, toEndpoint(path), reply, Duration.ofNanos(System.nanoTime() - startNanos));
        }
        return reply;
    }

    /** Removes the query from a path, and replaces an object's ID or name with {@code {id}}. */
    private static String toEndpoint(String pathAndQuery) {
        String path = pathAndQuery.split("\\?", 2)[0];
        if (PATH_WITHOUT_ID.matcher(path).matches()) {
            return path;
        }
        return PATH_WITH_ID.matcher(path).replaceFirst("${type}/{id}${verb}");
    }

    private <T> ApiReply<T> exchangeWithTimeout(
            String method, String path, Optional<JsonNode> body, Duration timeout, BodyReader<T> reader) {
        AtomicBoolean responseStarted = new AtomicBoolean();
        FutureTask<ApiReply<T>> task = new FutureTask<>(() -> exchangeWithVersion(method, path, body, stream -> {
            responseStarted.set(true);
            return reader.read(stream);
        }));
        // Use a platform thread, because a hanging file system can block all carriers of virtual threads.
        Thread.ofPlatform().daemon().name("docker-request").start(task);
        try {
            return task.get(timeout.plus(TIMEOUT_MARGIN).toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            if (responseStarted.get() && method.equals("GET")) {
                // Docker starts a GET response only when it has all the data, so the time went into reading it.
                return new ApiReply.Failed<>(
                        ConnectionFault.TOO_LARGE,
                        "the response is too large to read within " + timeout.toSeconds() + " s");
            }
            return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "no response within " + timeout.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "interrupted");
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } finally {
            task.cancel(true);
        }
    }

    private static DockerHttpClient.Request.Builder newRequest(String method, String path, Optional<JsonNode> body) {
        // Do not reuse connections: a restart of Docker breaks them, and a mutating request is never retried.
        var request =
                DockerHttpClient.Request.builder().method(method).path(path).putHeader("Connection", "close");
        if (body.isPresent()) {
            request.putHeader("Content-Type", "application/json");
        }
        // After a 503, the HTTP client repeats a request unless its body is a stream, which it cannot replay. So
        // changes are sent with a streamed body, even an empty one. The exception is starting a container, where Docker
        // rejects such a body (postContainersStart in Moby). That request is safe to repeat.
        if (!method.equals("GET") && !path.matches(".*/containers/[^/]+/start")) {
            String text = body.map(JsonNode::toString).orElse("");
            request.body(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
        }
        return request;
    }

    private <T> ApiReply<T> exchangeWithVersion(
            String method, String path, Optional<JsonNode> body, BodyReader<T> reader) {
        if (versionPrefix == null
                && exchange("GET", "/_ping", Optional.empty(), _ -> "done") instanceof ApiReply.Failed<String> failed) {
            return new ApiReply.Failed<>(failed.fault(), failed.detail());
        }
        ApiReply<T> reply = exchange(method, versionPrefix + path, body, reader);
        // Docker has been replaced with another release. It checks the version before it acts on a request
        // (VersionMiddleware in Moby), so even a change is safe to repeat.
        boolean wrongVersion = reply instanceof ApiReply.Refused<T>(int status, String message)
                && status == HttpURLConnection.HTTP_BAD_REQUEST
                && message.startsWith("client version ");
        return wrongVersion ? exchange(method, versionPrefix + path, body, reader) : reply;
    }

    private void rememberVersion(@Nullable String version) {
        if (version != null && version.matches("\\d+\\.\\d+")) {
            versionPrefix = "/v" + version;
        } else if (versionPrefix == null) {
            versionPrefix = "";
        }
    }

    private <T> ApiReply<T> exchange(String method, String path, Optional<JsonNode> body, BodyReader<T> reader) {
        var request = newRequest(method, path, body);
        try (DockerHttpClient.Response response = transport().execute(request.build())) {
            rememberVersion(response.getHeader("Api-Version"));
            int status = response.getStatusCode();
            // Docker responds with 304 if a container is already started or already stopped.
            if ((status >= 200 && status < 300) || status == HttpURLConnection.HTTP_NOT_MODIFIED) {
                return new ApiReply.Ok<>(reader.read(response.getBody()));
            }
            byte[] error = response.getBody().readNBytes(MAX_ERROR_BYTES);
            return new ApiReply.Refused<>(status, parseErrorMessage(error));
        } catch (JacksonException e) {
            // Jackson's messages may quote the response, except for those about exceeded limits.
            if (Objects.requireNonNullElse(e.getCause(), e) instanceof StreamConstraintsException limit) {
                return new ApiReply.Failed<>(
                        ConnectionFault.TOO_LARGE, "the response is too large: " + limit.getOriginalMessage());
            }
            return new ApiReply.Failed<>(
                    ConnectionFault.NOT_UNDERSTOOD, "the response is not in the expected JSON format");
        } catch (IOException | RuntimeException e) {
            return new ApiReply.Failed<>(classifyFailure(e), describeFailure(e));
        }
    }

    /** Returns Docker's error message, or the text of a proxy's error page on one line. The length is bounded. */
    private static String parseErrorMessage(byte[] body) {
        String text = new String(body, StandardCharsets.UTF_8).strip();
        try {
            text = Objects.requireNonNullElse(
                    DockerJson.JSON.readTree(text).path("message").textValue(), text);
        } catch (JacksonException _) {
            text = HTML_MARKUP
                    .matcher(text)
                    .replaceAll(" ")
                    .replaceAll("\\s+", " ")
                    .strip();
        }
        return DockerJson.text(text);
    }

    /**
     * Classifies a transport failure. The transport wraps its errors, so all causes and their messages are examined.
     */
    private ConnectionFault classifyFailure(Throwable failure) {
        if (isUnixSocketForbidden()) {
            return ConnectionFault.PERMISSION_DENIED;
        }
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            String text = String.valueOf(cause.getMessage()).toLowerCase(Locale.ROOT);
            if (cause instanceof AccessDeniedException || text.contains("permission denied")) {
                return ConnectionFault.PERMISSION_DENIED;
            }
            if (text.contains("connect timed out")) {
                return ConnectionFault.NOT_RUNNING;
            }
            if (cause instanceof SocketTimeoutException || text.contains("timed out") || text.contains("timeout")) {
                return ConnectionFault.NO_ANSWER;
            }
            if (cause instanceof SocketException
                    || cause instanceof NoSuchFileException
                    || text.contains("no such file")
                    || text.contains("connection refused")) {
                return ConnectionFault.NOT_RUNNING;
            }
        }
        return ConnectionFault.NOT_UNDERSTOOD;
    }

    private boolean isUnixSocketForbidden() {
        Path socket = Path.of(dockerHost.getPath());
        return Files.exists(socket) && !Files.isWritable(socket);
    }

    /** Returns the message of the first cause that is more than a wrapper. */
    private static String describeFailure(Throwable failure) {
        Throwable cause = failure;
        while ((cause.getMessage() == null || cause instanceof RuntimeException) && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }
}
