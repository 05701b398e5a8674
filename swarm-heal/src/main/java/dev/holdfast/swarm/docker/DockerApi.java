package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.EngineJson.orEmpty;
import static dev.holdfast.swarm.docker.EngineJson.orZero;
import static dev.holdfast.swarm.docker.EngineJson.text;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.Container;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.docker.EngineJson.Verbatim;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.math.BigDecimal;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The engine's HTTP API, for a caller with one time-out. Paths carry no API version, so that the engine uses its own: new engines refuse old
 * fixed versions.
 */
record DockerApi(EngineClient client, Duration timeout) {

    /** More than the engine's own 20 s, so that its error arrives before our time-out. */
    static final Duration READ_TIMEOUT = Duration.ofSeconds(28);

    /** The engine keeps five ended tasks for each one that runs. */
    static final int MAX_ELEMENTS = 50_000;

    /** Reads one object. The type is {@link JsonNode} where docker-java's model lacks the fields. */
    <M> ApiReply<M> get(String path, Class<M> type) {
        return read("GET", path, null, type);
    }

    /** Reads a list element by element, and keeps only what {@code reader} makes of each. */
    <M, T> ApiReply<List<T>> list(String path, Class<M> type, Function<M, T> reader) {
        ObjectReader model = EngineJson.JSON.readerFor(type);
        return client.send("GET", path, null, timeout, answer -> {
            try (BoundedParser parser = parser(answer, type)) {
                if (parser.nextToken() != JsonToken.START_ARRAY) {
                    throw new IOException("the engine's answer is not a list");
                }
                List<T> all = new ArrayList<>();
                while (parser.nextElement()) {
                    if (all.size() == MAX_ELEMENTS) {
                        throw new StreamConstraintsException("more than " + MAX_ELEMENTS + " elements");
                    }
                    all.add(reader.apply(model.readValue(parser)));
                }
                return List.copyOf(all);
            }
        });
    }

    /** Reads the matching events within that span, oldest first. The engine keeps 256 events. */
    ApiReply<String> pastEvents(String filter, Duration span, Consumer<JsonNode> each) {
        Instant now = Instant.now();
        String path = "/events" + filter + "&since=" + now.minus(span).getEpochSecond() + "&until="
                + BigDecimal.valueOf(ChronoUnit.MICROS.between(Instant.EPOCH, now), 6);
        return client.send("GET", path, null, timeout, answer -> {
            try (BoundedParser parser = parser(answer, JsonNode.class)) {
                while (parser.nextToken() != null) {
                    each.accept(EngineJson.JSON.readTree(parser));
                }
                return "done";
            }
        });
    }

    /** Sends JSON, and reads the answer. */
    ApiReply<JsonNode> post(String path, JsonNode body) {
        return read("POST", path, body, JsonNode.class);
    }

    private <M> ApiReply<M> read(String method, String path, @Nullable JsonNode body, Class<M> type) {
        ObjectReader model = EngineJson.JSON.readerFor(type);
        return client.send(method, path, body, timeout, answer -> {
            try (BoundedParser parser = parser(answer, type)) {
                return Objects.requireNonNull(model.<M>readValue(parser), "an empty answer");
            }
        });
    }

    private static BoundedParser parser(InputStream answer, Class<?> type) throws IOException {
        return new BoundedParser(
                EngineJson.JSON.getFactory(),
                new InputStreamReader(answer, StandardCharsets.UTF_8),
                type != Verbatim.class);
    }

    /**
     * Sends a request and ignores the body of a successful answer.
     *
     * @param body null for none
     */
    ApiReply<String> command(String method, String path, @Nullable JsonNode body) {
        return client.send(method, path, body, timeout, _ -> "done");
    }

    /**
     * Reads the spec of a node or a service, changes it, and sends it back with its version: if somebody else has just
     * changed it, this change fails. A spec that stays the same is not sent.
     *
     * @param options more query parameters, each starting with {@code &}
     */
    ApiReply<String> update(String path, String options, Consumer<ObjectNode> change) {
        return get(path, Verbatim.class).then(item -> {
            ObjectNode spec = item.spec();
            if (spec == null || item.version() == null) {
                return new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, "there is no spec");
            }
            ObjectNode before = spec.deepCopy();
            change.accept(spec);
            if (spec.equals(before)) {
                return new ApiReply.Ok<>("done");
            }
            long version = orZero(item.version().getIndex());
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
        Mounts mounts = Mounts.ofThisHost(this);
        return list("/containers/json" + filter("label", "com.docker.swarm.service.id"), Container.class, container -> {
            Map<String, String> labels = orEmpty(container.getLabels());
            return new TaskContainer(
                    text(container.getId()),
                    text(labels.get("com.docker.swarm.task.id")),
                    text(labels.get("com.docker.swarm.service.id")),
                    text(labels.get("com.docker.swarm.service.name")),
                    text(labels.get("com.docker.swarm.node.id")),
                    "paused".equals(container.getState()),
                    mounts.of(container),
                    orEmpty(container.getMounts()).stream().anyMatch(Mounts::isUnnamed));
        });
    }

    /** {@return the query string for one filter} */
    static String filter(String name, String value) {
        return filter(Map.of(name, List.of(value)));
    }

    /** {@return a query for items that have one of the values of each name} */
    static String filter(Map<String, List<String>> filters) {
        return "?filters="
                + URLEncoder.encode(
                        EngineJson.JSON.valueToTree(new TreeMap<>(filters)).toString(), StandardCharsets.UTF_8);
    }
}
