package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.instant;
import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.Container;
import dev.holdfast.swarm.core.cluster.ApiReply;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds the tasks that ran beside their predecessors on the same local data. It compares the times that Docker has
 * recorded for the containers, so it also finds an overlap that was short, or happened while the agent was down.
 */
final class SharedVolumes {

    private static final String SERVICE_LABEL = "com.docker.swarm.service.id";
    private static final String NEWEST_TASKS =
            "/containers/json" + DockerApi.filter("label", SERVICE_LABEL) + "&limit=1000";

    /** Bounds the requests for a service in a crash loop. It is the default length of Swarm's task history. */
    private static final int MAX_PER_SLOT = 5;

    private record Writer(String id, String serviceId, String slot, Instant created, Set<String> data) {}

    private record Run(Writer writer, Instant start, Instant end) {

        boolean startedBeside(Run other) {
            return start.isAfter(other.start)
                    && start.isBefore(other.end)
                    && !Collections.disjoint(writer.data(), other.writer.data());
        }
    }

    private SharedVolumes() {}

    static ApiReply<Map<String, Instant>> find(DockerApi api, Instant since) {
        MountClassifier mounts = MountClassifier.ofThisHost(api);
        return api.list(NEWEST_TASKS, Container.class, container -> toWriter(container, mounts))
                .map(writers -> writers.stream()
                        .filter(writer -> !writer.data().isEmpty())
                        .collect(Collectors.groupingBy(Writer::slot))
                        .values()
                        .stream()
                        .filter(slot ->
                                slot.size() > 1 && slot.getFirst().created().isAfter(since))
                        .flatMap(slot -> findOverlaps(api, slot))
                        .collect(Collectors.toMap(
                                run -> run.writer().serviceId(),
                                Run::start,
                                BinaryOperator.maxBy(Instant::compareTo))));
    }

    private static Writer toWriter(Container container, MountClassifier mounts) {
        Map<String, String> labels = orEmpty(container.getLabels());
        // A task is named SERVICE.SLOT.ID, or SERVICE.NODE.ID in a global service.
        String slot = text(labels.get("com.docker.swarm.task.name")).replaceFirst("\\.[^.]*$", "");
        return new Writer(
                text(container.getId()),
                text(labels.get(SERVICE_LABEL)),
                slot,
                Instant.ofEpochSecond(orZero(container.getCreated())),
                mounts.writableLocalData(container));
    }

    private static Stream<Run> findOverlaps(DockerApi api, List<Writer> newestFirst) {
        List<Run> runs = newestFirst.stream()
                .limit(MAX_PER_SLOT)
                .flatMap(writer -> inspect(api, writer).stream())
                .toList();
        // After a power cut, a host without a battery may boot with its clock behind.
        boolean clockWentBack = runs.stream().anyMatch(run -> run.end().isBefore(run.start()));
        return runs.stream().filter(run -> !clockWentBack && runs.stream().anyMatch(run::startedBeside));
    }

    /** The caller inspects the newer container first, so an older one that still runs did run beside it. */
    private static Optional<Run> inspect(DockerApi api, Writer writer) {
        if (!(api.get("/containers/" + writer.id() + "/json", JsonNode.class)
                instanceof ApiReply.Ok<JsonNode>(JsonNode container))) {
            return Optional.empty();
        }
        JsonNode state = container.path("State");
        Instant end = state.path("Running").asBoolean() ? Instant.MAX : instant(text(state, "FinishedAt"));
        // A container that never started has the year 1.
        return Optional.of(new Run(writer, instant(text(state, "StartedAt")), end))
                .filter(run -> run.start().isAfter(Instant.EPOCH));
    }
}
