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
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The agent's one client of a Docker engine, on docker-java's transport. Each call has its own connection, thread and deadline, so a call that
 * hangs delays no other. An interrupt ends a call. Nothing stays open between calls, so there is nothing to close. Thread-safe.
 *
 * <p>Never logs the body of a request or of a successful answer, and never puts it into a failure: both may hold a token.
 */
public final class EngineClient {

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
    private static final int MAX_ERROR_BYTES = 16 << 10;

    private final URI dockerHost;
    private @Nullable DockerHttpClient client;

    /** Reads the body of a successful answer. */
    interface BodyReader<T> {
        T read(InputStream body) throws IOException;
    }

    /** Connects at the first request. */
    public EngineClient(URI dockerHost) {
        this.dockerHost = dockerHost;
    }

    public URI dockerHost() {
        return dockerHost;
    }

    /** Created at the first request, because loading its classes would delay the agent's start. */
    private synchronized DockerHttpClient client() {
        if (client == null) {
            client = connect();
        }
        return client;
    }

    private DockerHttpClient connect() {
        return new ApacheDockerHttpClient.Builder()
                .dockerHost(dockerHost)
                // No call waits for another. The callers are few, and each makes one call at a time.
                .maxConnections(Integer.MAX_VALUE)
                .connectionTimeout(CONNECT_TIMEOUT)
                // Without this, the client loads all system certificates even for a Unix socket.
                .sslConfig(() -> "unix".equals(dockerHost.getScheme()) ? new SSLContext(null, null, "none") {} : null)
                .build();
    }

    /** The transport's time-out does not apply to Unix sockets, so enforce it here. An interrupt closes the socket. */
    <T> ApiReply<T> send(String method, String path, @Nullable JsonNode body, Duration timeout, BodyReader<T> reader) {
        if (Thread.currentThread().isInterrupted()) {
            return new ApiReply.NotAsked<>();
        }
        AtomicBoolean begun = new AtomicBoolean();
        FutureTask<ApiReply<T>> answer = new FutureTask<>(() -> exchange(method, path, body, stream -> {
            begun.set(true);
            return reader.read(stream);
        }));
        // Virtual threads may all be held up by a file system that hangs.
        Thread.ofPlatform().daemon().name("engine").start(answer);
        try {
            return answer.get(timeout.toMillis() + 500, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            // The engine begins to answer a GET when it has the whole answer. Then this host is too slow for its size.
            return begun.get() && method.equals("GET")
                    ? new ApiReply.Failed<>(
                            ConnectionFault.TOO_LARGE,
                            "the answer is too large to read in " + timeout.toSeconds() + " s")
                    : new ApiReply.Failed<>(
                            ConnectionFault.NO_ANSWER, "no answer within " + timeout.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "interrupted");
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } finally {
            answer.cancel(true);
        }
    }

    private <T> ApiReply<T> exchange(String method, String path, @Nullable JsonNode body, BodyReader<T> reader) {
        // Do not reuse connections: an engine restart breaks them, and a request that changes something is not retried.
        var request =
                DockerHttpClient.Request.builder().method(method).path(path).putHeader("Connection", "close");
        if (body != null) {
            request.putHeader("Content-Type", "application/json");
        }
        // Send a stream, even an empty one. Otherwise the client repeats the request after a 503.
        // Only the start of a container refuses a stream. It does no harm twice.
        if (!method.equals("GET") && !path.matches("/containers/[^/]+/start")) {
            String text = body == null ? "" : body.toString();
            request.body(new ByteArrayInputStream(text.getBytes(StandardCharsets.UTF_8)));
        }
        try (DockerHttpClient.Response response = client().execute(request.build())) {
            int status = response.getStatusCode();
            return status >= 200 && status < 300
                    ? new ApiReply.Ok<>(reader.read(response.getBody()))
                    : new ApiReply.Refused<>(status, message(response.getBody().readNBytes(MAX_ERROR_BYTES)));
        } catch (JacksonException e) {
            // Only the messages of limits never quote the answer.
            return Objects.requireNonNullElse(e.getCause(), e) instanceof StreamConstraintsException limit
                    ? new ApiReply.Failed<>(
                            ConnectionFault.TOO_LARGE, "the answer is too large: " + limit.getOriginalMessage())
                    : new ApiReply.Failed<>(
                            ConnectionFault.NOT_UNDERSTOOD, "the answer is not JSON of the expected form");
        } catch (IOException | RuntimeException e) {
            return new ApiReply.Failed<>(fault(e), detail(e));
        }
    }

    private static String message(byte[] body) {
        String text = new String(body, StandardCharsets.UTF_8).strip();
        try {
            text = Objects.requireNonNullElse(
                    EngineJson.JSON.readTree(text).path("message").textValue(), text);
        } catch (JacksonException _) {
            // Not JSON: the body itself is the message.
        }
        return EngineJson.text(text);
    }

    private ConnectionFault fault(Throwable failure) {
        if (isUnixSocketForbidden()) {
            return ConnectionFault.PERMISSION_DENIED;
        }
        for (Throwable t = failure; t != null; t = t.getCause()) {
            String text = String.valueOf(t.getMessage()).toLowerCase(Locale.ROOT);
            if (t instanceof AccessDeniedException || text.contains("permission denied")) {
                return ConnectionFault.PERMISSION_DENIED;
            }
            if (text.contains("connect timed out")) {
                return ConnectionFault.NOT_RUNNING;
            }
            if (t instanceof SocketTimeoutException || text.contains("timed out") || text.contains("timeout")) {
                return ConnectionFault.NO_ANSWER;
            }
            if (t instanceof SocketException
                    || t instanceof NoSuchFileException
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

    private static String detail(Throwable failure) {
        Throwable last = failure;
        while ((last.getMessage() == null || last instanceof RuntimeException) && last.getCause() != null) {
            last = last.getCause();
        }
        return last.getMessage() == null ? last.getClass().getSimpleName() : last.getMessage();
    }
}
