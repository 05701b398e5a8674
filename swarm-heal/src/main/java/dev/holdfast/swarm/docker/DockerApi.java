package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.github.dockerjava.api.model.Container;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.docker.DockerJson.RawObject;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.math.BigDecimal;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;

/**
 * Typed JSON requests to the Docker HTTP API, with one timeout for all of them. The gateways in this package
 * build on it.
 */
record DockerApi(DockerConnection client, Duration timeout) {

    /**
     * The default timeout. It exceeds Docker's internal 20 seconds ({@code swarmRequestTimeout} in Moby), so that
     * Docker's own error arrives first.
     */
    static final Duration READ_TIMEOUT = Duration.ofSeconds(28);

    /** The maximum number of attempts at an update that keeps failing with a version conflict. */
    private static final int MAX_UPDATE_ATTEMPTS = 5;

    /**
     * The maximum length of a list. Task lists are the longest, because Docker keeps five ended tasks for each
     * running one.
     */
    static final int MAX_ELEMENTS = 50_000;

    /** Reads one object. The type is {@link JsonNode} where docker-java's model lacks the fields. */
    <M> ApiReply<M> get(String path, Class<M> type) {
        return read("GET", path, Optional.empty(), type);
    }

    /** Streams a JSON array and converts each element at once, so that only the converted values stay in memory. */
    <M, T> ApiReply<List<T>> list(String path, Class<M> type, Function<M, T> convert) {
        return listUntil(_ -> false, path, type, convert);
    }

    /** Like {@link #list}, but abandons the response after the first element that {@code isLast} accepts. */
    <M, T> ApiReply<List<T>> listUntil(Predicate<T> isLast, String path, Class<M> type, Function<M, T> convert) {
        ObjectReader reader = DockerJson.JSON.readerFor(type);
        return client.send("GET", path, Optional.empty(), timeout, response -> {
            try (BoundedParser parser = parser(response, type)) {
                if (parser.nextToken() != JsonToken.START_ARRAY) {
                    throw new IOException("Docker's response is not a list");
                }
                List<T> elements = new ArrayList<>();
                while (parser.nextElement()) {
                    if (elements.size() == MAX_ELEMENTS) {
                        throw new StreamConstraintsException("more than " + MAX_ELEMENTS + " elements");
                    }
                    elements.add(convert.apply(reader.readValue(parser)));
                    if (isLast.test(elements.getLast())) {
                        break;
                    }
                }
                return List.copyOf(elements);
            }
        });
    }

    /** Returns the checksum of a response, which shows a change at a fraction of the cost of parsing. */
    ApiReply<Long> checksum(String path) {
        return client.send("GET", path, Optional.empty(), timeout, response -> {
            CheckedInputStream checked = new CheckedInputStream(response, new CRC32C());
            checked.transferTo(OutputStream.nullOutputStream());
            return checked.getChecksum().getValue();
        });
    }

    /** Streams a JSON array to the consumer, and returns the number of elements. */
    <M> ApiReply<Integer> forEach(String path, Class<M> type, Consumer<M> consumer) {
        ApiReply<List<Boolean>> consumed = list(path, type, element -> {
            consumer.accept(element);
            return true;
        });
        return consumed.map(List::size);
    }

    /**
     * Passes the matching events of the last {@code span} to the consumer, oldest first. Docker retains only 256
     * events.
     */
    ApiReply<String> readPastEvents(String filter, Duration span, Consumer<JsonNode> consumer) {
        Instant now = Instant.now();
        long since = now.minus(span).getEpochSecond();
        // Without "until", the stream would stay open. It has a fraction, so that the current second is included.
        BigDecimal until = BigDecimal.valueOf(ChronoUnit.MICROS.between(Instant.EPOCH, now), /* scale= */ 6);
        String path = "/events" + filter + "&since=" + since + "&until=" + until;
        return client.send("GET", path, Optional.empty(), timeout, response -> {
            try (BoundedParser parser = parser(response, JsonNode.class)) {
                while (parser.nextToken() != null) {
                    consumer.accept(DockerJson.JSON.readTree(parser));
                }
                return "done";
            }
        });
    }

    /** Posts a JSON body and parses the response. */
    ApiReply<JsonNode> post(String path, JsonNode body) {
        return read("POST", path, Optional.of(body), JsonNode.class);
    }

    private <M> ApiReply<M> read(String method, String path, Optional<JsonNode> body, Class<M> type) {
        ObjectReader reader = DockerJson.JSON.readerFor(type);
        return client.send(method, path, body, timeout, response -> {
            try (BoundedParser parser = parser(response, type)) {
                return Objects.requireNonNull(reader.<M>readValue(parser), "empty response");
            }
        });
    }

    private static BoundedParser parser(InputStream response, Class<?> type) throws IOException {
        // A RawObject is written back or compared, so it must be complete. Other types may lose oversized values.
        return new BoundedParser(
                DockerJson.JSON.getFactory(),
                new InputStreamReader(response, StandardCharsets.UTF_8),
                /* truncate= */ type != RawObject.class);
    }

    /** Sends a request without a body, and ignores the body of a successful response. */
    ApiReply<String> command(String method, String path) {
        return client.send(method, path, Optional.empty(), timeout, _ -> "done");
    }

    /** Sends a request with a JSON body, and ignores the body of a successful response. */
    ApiReply<String> command(String method, String path, JsonNode body) {
        return client.send(method, path, Optional.of(body), timeout, _ -> "done");
    }

    /**
     * Reads the spec of a Swarm object, modifies it and writes it back with optimistic locking. After a concurrent
     * change, the update is repeated at once on the new spec. An unmodified spec is not written.
     */
    ApiReply<String> update(String path, Consumer<ObjectNode> change) {
        return updateWithOptions(path, "", /* always= */ false, change);
    }

    /**
     * Writes the Swarm's spec back unchanged, which only adds an entry to the Raft log. Raft records on disk that an
     * entry is committed when it writes the next one, and forcing a new cluster discards the entries that are not
     * marked as committed ({@code loadAndStart} in SwarmKit).
     *
     * <p>No other object would do. Rewriting a service overwrites the spec that a rollback restores, and rewriting a
     * node makes Swarm replace the outdated tasks of global services.
     */
    ApiReply<String> flushRaftLog() {
        return updateWithOptions("/swarm", "", /* always= */ true, _ -> {});
    }

    /** Like {@link #update} for a service, which keeps its registry credentials for private images. */
    ApiReply<String> updateService(String serviceId, Consumer<ObjectNode> change) {
        return updateWithOptions("/services/" + serviceId, "&registryAuthFrom=spec", /* always= */ false, change);
    }

    /**
     * Updates the object, and retries immediately after a version conflict. Swarm changes an object's version with
     * every write, including each change of a node's status. Conflicts are therefore most likely just when a pause or a
     * pin is urgent, and with a backoff the update would come too late.
     */
    private ApiReply<String> updateWithOptions(
            String path, String options, boolean always, Consumer<ObjectNode> change) {
        ApiReply<String> reply = updateOnce(path, options, always, change);
        for (int attempt = 1; attempt < MAX_UPDATE_ATTEMPTS && isVersionConflict(reply); attempt++) {
            reply = updateOnce(path, options, always, change);
        }
        return reply;
    }

    /**
     * Docker has no status code for a version conflict, so only the text of SwarmKit's {@code ErrSequenceConflict}
     * identifies it.
     */
    private static boolean isVersionConflict(ApiReply<String> reply) {
        return reply.isRefusedWith("update out of sequence");
    }

    /**
     * Reads, modifies and writes the spec once.
     *
     * @param options additional query parameters for the write
     * @param always whether to write the spec even if it is unchanged
     */
    private ApiReply<String> updateOnce(String path, String options, boolean always, Consumer<ObjectNode> change) {
        return get(path, RawObject.class).flatMap(item -> {
            ObjectNode spec = item.spec();
            if (spec == null || item.version() == null) {
                return new ApiReply.Failed<>(ConnectionFault.NOT_UNDERSTOOD, "Docker's response has no Spec");
            }
            ObjectNode before = spec.deepCopy();
            change.accept(spec);
            if (!always && spec.equals(before)) {
                return new ApiReply.Ok<>("done");
            }
            long version = orZero(item.version().getIndex());
            return command("POST", path + "/update?version=" + version + options, spec);
        });
    }

    /** Replaces the tasks of a service, at the service's own pace, as {@code docker service update --force} does. */
    ApiReply<String> replaceTasks(String serviceId) {
        return updateService(serviceId, spec -> {
            ObjectNode template = spec.withObject("/TaskTemplate");
            template.put("ForceUpdate", template.path("ForceUpdate").asLong() + 1);
        });
    }

    /** Lists the running containers of Swarm tasks on this host. */
    ApiReply<List<TaskContainer>> listTaskContainers(MountClassifier mounts) {
        TaskVolumes volumes = new TaskVolumes(mounts, HostFiles::ofThisHost, this::readImageVolumes);
        return list("/containers/json" + filter("label", "com.docker.swarm.service.id"), Container.class, container -> {
            Map<String, String> labels = orEmpty(container.getLabels());
            boolean paused = "paused".equals(container.getState());
            return new TaskContainer(
                    text(container.getId()),
                    text(labels.get("com.docker.swarm.task.id")),
                    text(labels.get("com.docker.swarm.service.id")),
                    text(labels.get("com.docker.swarm.service.name")),
                    text(labels.get("com.docker.swarm.node.id")),
                    paused,
                    mounts.classify(container),
                    orEmpty(container.getMounts()).stream().anyMatch(MountClassifier::isAnonymousVolume),
                    DockerClaimants.readHealth(text(container.getStatus())) == Claimant.State.READY,
                    paused ? readPublishedPorts(text(container.getId())) : List.of(),
                    volumes.listLocal(container),
                    volumes.findMisplaced(container));
        });
    }

    private List<Integer> readPublishedPorts(String containerId) {
        return get("/containers/" + containerId + "/json", JsonNode.class) instanceof ApiReply.Ok<JsonNode>(var reply)
                ? reply.at("/NetworkSettings/Ports").findValues("HostPort").stream()
                        .map(JsonNode::asInt)
                        .toList()
                : List.of();
    }

    /** Returns the paths that a container's image declares as volumes, or none if Docker does not describe it. */
    private Set<String> readImageVolumes(String containerId) {
        Set<String> paths = new HashSet<>();
        if (get("/containers/" + containerId + "/json", JsonNode.class) instanceof ApiReply.Ok<JsonNode>(var reply)) {
            reply.at("/Config/Volumes").fieldNames().forEachRemaining(paths::add);
        }
        return paths;
    }

    /** Returns the query string for one filter. */
    static String filter(String name, String value) {
        return filter(Map.of(name, List.of(value)));
    }

    /** Returns the query string for several filters. An item must match one of the values of every filter. */
    static String filter(Map<String, List<String>> filters) {
        return "?filters="
                + URLEncoder.encode(
                        DockerJson.JSON.valueToTree(new TreeMap<>(filters)).toString(), StandardCharsets.UTF_8);
    }
}
