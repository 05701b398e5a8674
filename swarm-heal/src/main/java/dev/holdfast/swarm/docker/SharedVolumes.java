package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.instant;
import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.Container;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SharedVolume;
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

    /** The length of a container id in the output of {@code docker ps}. */
    private static final int SHORT_ID_LENGTH = 12;

    private record ListedContainer(
            String id, String serviceId, String slot, Instant created, boolean running, Set<String> data) {}

    private record Run(ListedContainer listed, Instant start, Instant end) {

        boolean isRunning() {
            return end.equals(Instant.MAX);
        }

        boolean sharesDataWith(Run other) {
            return !Collections.disjoint(listed.data(), other.listed.data());
        }

        boolean startedBeside(Run other) {
            return start.isAfter(other.start) && start.isBefore(other.end) && sharesDataWith(other);
        }
    }

    private SharedVolumes() {}

    static ApiReply<Map<SharedVolume, Instant>> find(DockerApi api, Instant since) {
        MountClassifier mounts = MountClassifier.ofThisHost(api);
        return api.list(NEWEST_TASKS, Container.class, container -> toListedContainer(container, mounts))
                .map(containers -> containers.stream()
                        .filter(listed -> !listed.data().isEmpty())
                        .collect(Collectors.groupingBy(ListedContainer::slot))
                        .values()
                        .stream()
                        .filter(slot -> mayHaveOverlap(slot, since))
                        .flatMap(slot -> findOverlaps(api, slot))
                        .collect(Collectors.toMap(
                                Map.Entry::getKey, Map.Entry::getValue, BinaryOperator.maxBy(Instant::compareTo))));
    }

    private static boolean mayHaveOverlap(List<ListedContainer> newestFirst, Instant since) {
        boolean hasRecentReplacement =
                newestFirst.size() > 1 && newestFirst.getFirst().created().isAfter(since);
        return hasRecentReplacement
                || newestFirst.stream().filter(ListedContainer::running).count() > 1;
    }

    private static ListedContainer toListedContainer(Container container, MountClassifier mounts) {
        Map<String, String> labels = orEmpty(container.getLabels());
        // A task is named SERVICE.SLOT.ID, or SERVICE.NODE.ID in a global service.
        String slot = text(labels.get("com.docker.swarm.task.name")).replaceFirst("\\.[^.]*$", "");
        return new ListedContainer(
                text(container.getId()),
                text(labels.get(SERVICE_LABEL)),
                slot,
                Instant.ofEpochSecond(orZero(container.getCreated())),
                "running".equals(container.getState()),
                mounts.writableLocalData(container));
    }

    private static Stream<Map.Entry<SharedVolume, Instant>> findOverlaps(
            DockerApi api, List<ListedContainer> newestFirst) {
        List<Run> runs = Stream.concat(
                        newestFirst.stream().limit(MAX_PER_SLOT),
                        newestFirst.stream().skip(MAX_PER_SLOT).filter(ListedContainer::running))
                .flatMap(listed -> inspect(api, listed).stream())
                .toList();
        return Stream.concat(findOngoingOverlaps(runs), findPastOverlaps(runs));
    }

    /** Of two running containers in one slot, the one that was created first belongs to the task that Swarm has replaced. */
    private static Stream<Map.Entry<SharedVolume, Instant>> findOngoingOverlaps(List<Run> newestFirst) {
        List<Run> running = newestFirst.stream().filter(Run::isRunning).toList();
        return running.stream()
                .skip(1)
                .filter(replaced -> replaced.sharesDataWith(running.getFirst()))
                .map(Run::listed)
                .map(replaced -> Map.entry(
                        new SharedVolume(replaced.serviceId(), Optional.of(shortId(replaced))),
                        running.getFirst().start()));
    }

    private static String shortId(ListedContainer listed) {
        return listed.id().substring(0, Math.min(listed.id().length(), SHORT_ID_LENGTH));
    }

    private static Stream<Map.Entry<SharedVolume, Instant>> findPastOverlaps(List<Run> runs) {
        // After a power cut, a host without a battery may boot with its clock behind.
        boolean clockWentBack = runs.stream().anyMatch(run -> run.end().isBefore(run.start()));
        return runs.stream()
                .filter(run -> !clockWentBack
                        && runs.stream()
                                .anyMatch(other -> run.startedBeside(other) && !(run.isRunning() && other.isRunning())))
                .map(run -> Map.entry(SharedVolume.ended(run.listed().serviceId()), run.start()));
    }

    /** The caller inspects the newer container first, so an older one that still runs did run beside it. */
    private static Optional<Run> inspect(DockerApi api, ListedContainer listed) {
        if (!(api.get("/containers/" + listed.id() + "/json", JsonNode.class)
                instanceof ApiReply.Ok<JsonNode>(JsonNode container))) {
            return Optional.empty();
        }
        JsonNode state = container.path("State");
        Instant end = state.path("Running").asBoolean() ? Instant.MAX : instant(text(state, "FinishedAt"));
        // A container that never started has the year 1.
        return Optional.of(new Run(listed, instant(text(state, "StartedAt")), end))
                .filter(run -> run.start().isAfter(Instant.EPOCH));
    }
}
