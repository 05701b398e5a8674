package dev.holdfast.swarm.docker;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.sun.net.httpserver.HttpExchange;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that reading only the changes yields the same tasks as reading all of them. */
class TaskListerTest {
    private static final int SERVICES = 6;

    private record Task(int id, String service, String desired, String state) {
        String toJson() {
            return """
                    {"ID":"t%04d","ServiceID":"%s","Slot":1,"NodeID":"n","DesiredState":"%s","CreatedAt":"%s",
                     "Status":{"State":"%s","Timestamp":"%4$s"}}""".formatted(id, service, desired, Instant.ofEpochSecond(id), state);
        }
    }

    private final Map<Integer, Task> tasks = new ConcurrentSkipListMap<>();
    private final Map<String, Integer> versions = new ConcurrentSkipListMap<>();
    private final List<JsonNode> requestedFilters = new CopyOnWriteArrayList<>();
    private StubDockerServer docker;
    private DockerApi api;
    private int lastId;

    @BeforeEach
    void start() throws IOException {
        docker = new StubDockerServer();
        docker.handle("/tasks", this::respond);
        api = new DockerApi(docker.client(), Duration.ofSeconds(20));
        for (int i = 0; i < SERVICES; i++) {
            versions.put("s" + i, 1);
            add("s" + i, "shutdown", "failed");
            add("s" + i, "running", "running");
        }
    }

    @AfterEach
    void stop() {
        docker.stop();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 2, 3})
    void agreesWithCompleteListingAfterEveryChange(int seed) {
        Random random = new Random(seed);
        TaskLister lister = new TaskLister(api, /* longHistory= */ 1);
        for (int step = 0; step < 60; step++) {
            for (int changes = random.nextInt(3); changes > 0; changes--) {
                change("s" + random.nextInt(SERVICES), random);
            }

            assertThat(list(lister)).as("step %d", step).isEqualTo(list(new TaskLister(api, 1)));
        }
    }

    @Test
    void readsOnlyTheHistoryOfTheServiceThatHasChanged() {
        TaskLister lister = new TaskLister(api, /* longHistory= */ 1);
        list(lister);
        list(lister);
        requestedFilters.clear();

        list(lister);
        assertThat(requestedFilters).singleElement().matches(filter -> filter.has("desired-state"));

        add("s2", "running", "starting");
        list(lister);
        assertThat(requestedFilters).noneMatch(JsonNode::isEmpty);
        assertThat(requestedFilters.getLast()).hasToString("{\"service\":[\"s2\"]}");
    }

    private void change(String service, Random random) {
        List<Task> own = tasks.values().stream()
                .filter(task -> task.service().equals(service))
                .toList();
        versions.putIfAbsent(service, 1);
        switch (random.nextInt(6)) {
            case 0 -> {
                // The task is replaced, and takes a while to stop.
                own.stream()
                        .filter(task -> task.desired().equals("running"))
                        .forEach(task -> set(task, "shutdown", task.state()));
                add(service, "running", "starting");
            }
            case 1 ->
                own.stream()
                        .filter(task -> task.state().equals("starting"))
                        .forEach(task -> set(task, task.desired(), "running"));
            case 2 ->
                own.stream()
                        .filter(task -> task.state().equals("running"))
                        .forEach(task -> set(task, "shutdown", "failed"));
            case 3 -> {
                // An update runs a task that ends at once.
                versions.merge(service, 1, Integer::sum);
                add(service, "shutdown", "complete");
            }
            case 4 -> {
                versions.merge(service, 1, Integer::sum);
                add(service, "complete", "running");
            }
            default -> {
                versions.remove(service);
                own.forEach(task -> tasks.remove(task.id()));
            }
        }
    }

    private void add(String service, String desired, String state) {
        lastId++;
        tasks.put(lastId, new Task(lastId, service, desired, state));
    }

    private void set(Task task, String desired, String state) {
        tasks.put(task.id(), new Task(task.id(), task.service(), desired, state));
    }

    private List<SwarmTask> list(TaskLister lister) {
        List<SwarmService> services = new ArrayList<>();
        versions.forEach((id, version) -> {
            var model = DockerJson.JSON.convertValue(
                    Map.of("ID", id, "Version", Map.of("Index", version)), DockerJson.ServiceModel.class);
            services.add(DockerServiceGateway.toService(model, DataLocation.NONE, List.of()));
        });
        return ((ApiReply.Ok<List<SwarmTask>>) lister.list(services)).value();
    }

    /** Applies the filters as Docker does, which rejects a service that does not exist. */
    private void respond(HttpExchange exchange) throws IOException {
        String query = exchange.getRequestURI().getQuery();
        JsonNode filters = DockerJson.JSON.readTree(query == null ? "{}" : query.substring("filters=".length()));
        requestedFilters.add(filters);
        boolean exists =
                filters.path("service").valueStream().map(JsonNode::asText).allMatch(versions::containsKey);
        byte[] body = tasks.values().stream()
                .filter(task -> passes(filters.path("service"), task.service())
                        && passes(filters.path("desired-state"), task.desired()))
                .map(Task::toJson)
                .collect(Collectors.joining(",", "[", "]"))
                .getBytes(StandardCharsets.UTF_8);
        try (exchange) {
            exchange.sendResponseHeaders(exists ? 200 : 404, body.length);
            exchange.getResponseBody().write(body);
        }
    }

    private static boolean passes(JsonNode filter, String value) {
        return filter.isEmpty()
                || filter.valueStream().anyMatch(item -> item.asText().equals(value));
    }
}
