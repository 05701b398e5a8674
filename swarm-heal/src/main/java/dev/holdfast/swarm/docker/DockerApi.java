package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.httpclient5.ApacheDockerHttpClient;
import com.github.dockerjava.transport.DockerHttpClient;
import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.cluster.ConnectionFault;
import dev.holdfast.swarm.cluster.SwarmService;
import dev.holdfast.swarm.cluster.TaskContainer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketException;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One engine's HTTP API over docker-java's transport: sends a request and returns the JSON or a typed failure. Paths
 * carry no API version, so that the engine uses its own: new engines refuse old fixed versions.
 *
 * <p>Never logs the body of a request or of a successful answer, and never puts it into a failure: both may hold a token.
 */
final class DockerApi implements AutoCloseable {

    /** A JSON token takes about 50 bytes in memory; a task of a service has about 200. */
    private static final int MAX_TOKENS = 300_000;

    static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
            .streamReadConstraints(
                    StreamReadConstraints.builder().maxTokenCount(MAX_TOKENS).build())
            .build());

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /** More than the engine's own 20 s, so that its error arrives before our time-out. */
    static final Duration READ_TIMEOUT = Duration.ofSeconds(28);

    private static final int MAX_BODY = 4 << 20;

    /** Error messages are cut to this length. */
    private static final int MAX_MESSAGE = 500;

    private static final String TOO_LONG = "the answer is too large for this agent's memory";
    private static final Logger LOG = LoggerFactory.getLogger(DockerApi.class);

    private final URI dockerHost;
    private final Duration readTimeout;
    private @Nullable DockerHttpClient client;
    private boolean closed;

    /** Connects at the first request; {@code DOCKER_TLS_VERIFY} and {@code DOCKER_CERT_PATH} are honoured. */
    DockerApi(URI dockerHost, Duration readTimeout) {
        this.dockerHost = dockerHost;
        this.readTimeout = readTimeout;
    }

    /** Created at the first request, so that missing certificates fail that request and not the agent's start. */
    private synchronized DockerHttpClient client() throws IOException {
        if (closed) {
            throw new IOException("the connection is closed");
        }
        if (client == null) {
            client = connect();
        }
        return client;
    }

    private DockerHttpClient connect() {
        ApacheDockerHttpClient.Builder builder = new ApacheDockerHttpClient.Builder()
                .dockerHost(dockerHost)
                .maxConnections(2)
                .connectionTimeout(CONNECT_TIMEOUT)
                .responseTimeout(readTimeout);
        String certificates = System.getenv("DOCKER_CERT_PATH");
        if ("tcp".equals(dockerHost.getScheme())
                && "1".equals(System.getenv("DOCKER_TLS_VERIFY"))
                && certificates != null) {
            builder.sslConfig(new DockerTls(Path.of(certificates)));
        } else if ("unix".equals(dockerHost.getScheme())) {
            // Without this, the client loads all system certificates even for a Unix socket.
            builder.sslConfig(() -> new SSLContext(null, null, "none") {});
        }
        return builder.build();
    }

    /**
     * Sends a GET request and parses the answer.
     *
     * @param reader throws IllegalArgumentException, without quoting the answer, if this is not what was asked for
     */
    <T> ApiReply<T> get(String path, Function<JsonNode, T> reader) {
        return request("GET", path, null).then(answer -> read(answer, reader));
    }

    /** Sends JSON, and reads the answer. */
    <T> ApiReply<T> post(String path, JsonNode body, Function<JsonNode, T> reader) {
        return request("POST", path, body).then(answer -> read(answer, reader));
    }

    /** Sends JSON; {@return the raw answer} */
    ApiReply<String> postForText(String path, JsonNode body) {
        return request("POST", path, body)
                .then(answer -> new ApiReply.Ok<>(new String(answer, StandardCharsets.UTF_8)));
    }

    /**
     * Sends a request and ignores the body of a successful answer.
     *
     * @param body null for none
     */
    ApiReply<String> command(String method, String path, @Nullable JsonNode body) {
        return request(method, path, body).then(_ -> new ApiReply.Ok<>("done"));
    }

    /**
     * Reads the spec of a node or a service, changes it, and sends it back with its version: if somebody else has just
     * changed it, this change fails.
     *
     * @param options more query parameters, each starting with {@code &}
     */
    ApiReply<String> update(String path, String options, Consumer<ObjectNode> change) {
        return get(path, item -> item).then(item -> {
            if (!(item.path("Spec") instanceof ObjectNode spec)) {
                return new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, "there is no spec");
            }
            change.accept(spec);
            String version = item.path("Version").path("Index").asText();
            return command("POST", path + "/update?version=" + version + options, spec);
        });
    }

    /** Replaces the tasks of a service, at the service's own pace, as {@code docker service update --force} does. */
    ApiReply<String> replaceTasks(String serviceId) {
        // Keep the service's registry credentials for private images.
        return update("/services/" + serviceId, "&registryAuthFrom=spec", spec -> {
            ObjectNode template = spec.withObject("/TaskTemplate");
            template.put("ForceUpdate", template.path("ForceUpdate").asLong() + 1);
        });
    }

    /** The running containers of services. */
    ApiReply<List<TaskContainer>> containers() {
        return get(
                "/containers/json" + filter("label", "com.docker.swarm.service.id"),
                list -> items(list, container -> {
                    JsonNode labels = container.path("Labels");
                    return new TaskContainer(
                            text(container, "Id"),
                            text(labels, "com.docker.swarm.task.id"),
                            text(labels, "com.docker.swarm.service.id"),
                            text(labels, "com.docker.swarm.service.name"),
                            text(labels, "com.docker.swarm.node.id"),
                            SwarmService.isOn(text(labels, "holdfast.once")),
                            text(container, "State").equals("paused"));
                }));
    }

    /** {@return the parsed items of a list} */
    static <T> List<T> items(JsonNode list, Function<JsonNode, T> reader) {
        if (!list.isArray()) {
            throw new IllegalArgumentException("the engine's answer is not a list");
        }
        return list.valueStream().map(reader).toList();
    }

    /** {@return the query string for one filter} */
    static String filter(String name, String value) {
        return filter(Map.of(name, List.of(value)));
    }

    /** {@return a query for items that have one of the values of each name} */
    static String filter(Map<String, List<String>> filters) {
        return "?filters="
                + URLEncoder.encode(JSON.valueToTree(new TreeMap<>(filters)).toString(), StandardCharsets.UTF_8);
    }

    static boolean isTooLong(ApiReply<?> reply) {
        return reply instanceof ApiReply.Failed<?> failed && failed.detail().equals(TOO_LONG);
    }

    static String text(JsonNode node, String field) {
        return node.path(field).asText("");
    }

    @Override
    public synchronized void close() {
        closed = true;
        try {
            if (client != null) {
                client.close();
            }
        } catch (IOException e) {
            LOG.debug("closing the connection to the engine: {}", e.toString());
        }
    }

    /** The transport's time-out does not apply to Unix sockets, so enforce it here. An interrupt closes the socket. */
    private ApiReply<byte[]> request(String method, String path, @Nullable JsonNode body) {
        FutureTask<ApiReply<byte[]>> answer = new FutureTask<>(() -> exchange(method, path, body));
        Thread.ofPlatform().daemon().name("engine").start(answer);
        try {
            return answer.get(readTimeout.toMillis() + 500, TimeUnit.MILLISECONDS);
        } catch (TimeoutException e) {
            return new ApiReply.Failed<>(
                    ConnectionFault.NO_ANSWER, "no answer within " + readTimeout.toSeconds() + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return new ApiReply.Failed<>(ConnectionFault.NO_ANSWER, "interrupted");
        } catch (ExecutionException e) {
            throw new IllegalStateException(e.getCause());
        } finally {
            answer.cancel(true);
        }
    }

    private ApiReply<byte[]> exchange(String method, String path, @Nullable JsonNode body) {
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
        try (DockerHttpClient.Response response = client().execute(request.build());
                InputStream stream = response.getBody()) {
            byte[] bytes = stream.readNBytes(MAX_BODY + 1);
            if (bytes.length > MAX_BODY) {
                return new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, TOO_LONG);
            }
            int status = response.getStatusCode();
            return status >= 200 && status < 300
                    ? new ApiReply.Ok<>(bytes)
                    : new ApiReply.Refused<>(status, message(bytes));
        } catch (IOException | RuntimeException e) {
            return new ApiReply.Failed<>(fault(e), detail(e));
        }
    }

    private static String message(byte[] body) {
        String text = new String(body, StandardCharsets.UTF_8).strip();
        try {
            text = Objects.requireNonNullElse(
                    JSON.readTree(text).path("message").textValue(), text);
        } catch (JacksonException _) {
            // Not JSON: the body itself is the message.
        }
        return text.length() > MAX_MESSAGE ? text.substring(0, MAX_MESSAGE) + "..." : text;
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
                    || t instanceof UnknownHostException
                    || t instanceof NoSuchFileException
                    || text.contains("no such file")
                    || text.contains("connection refused")) {
                return ConnectionFault.NOT_RUNNING;
            }
        }
        return ConnectionFault.NOT_UNDERSTOOD;
    }

    private boolean isUnixSocketForbidden() {
        if (!"unix".equals(dockerHost.getScheme())) {
            return false;
        }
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

    private static <T> ApiReply<T> read(byte[] answer, Function<JsonNode, T> reader) {
        try {
            JsonNode node = JSON.readTree(answer);
            return node.isMissingNode()
                    ? new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, "an empty answer")
                    : new ApiReply.Ok<>(reader.apply(node));
        } catch (StreamConstraintsException e) {
            return new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, TOO_LONG);
        } catch (IOException e) {
            return new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, "the answer is not JSON");
        } catch (IllegalArgumentException e) {
            return new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, String.valueOf(e.getMessage()));
        }
    }
}
