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
 * Finds the tasks that ran at the same time as their predecessors and wrote to the same local data. This happens when a
 * node returns after Swarm has marked it {@code Down}, because the replacement task can start before the old one has
 * stopped.
 *
 * <p>The check compares the start and end times that Docker has recorded for the containers, so it also finds an
 * overlap that was short, or that happened while the agent was down.
 */
final class SharedVolumes {

    private static final String SERVICE_LABEL = "com.docker.swarm.service.id";
    private static final String NEWEST_TASKS =
            "/containers/json" + DockerApi.filter("label", SERVICE_LABEL) + "&limit=1000";

    /**
     * Limits how many stopped containers are inspected for a service in a crash loop. The value is the default length
     * of Swarm's task history.
     */
    private static final int MAX_PER_SLOT = 5;

    /** The length of a container ID in the output of {@code docker ps}. */
    private static final int SHORT_ID_LENGTH = 12;

    /**
     * A task container, as the container list describes it.
     *
     * @param slot identifies the replica; a task and its replacements have the same slot
     * @param data the volume names and host paths of the local data that it may write to
     */
    private record ListedContainer(
            String id, String serviceId, String slot, Instant created, boolean running, Set<String> data) {}

    /** The period during which a container ran. The end is {@link Instant#MAX} if it is still running. */
    private record Run(ListedContainer listed, Instant start, Instant end) {

        boolean isRunning() {
            return end.equals(Instant.MAX);
        }

        boolean sharesDataWith(Run other) {
            return !Collections.disjoint(listed.data(), other.listed.data());
        }

        boolean startedDuring(Run other) {
            return start.isAfter(other.start) && start.isBefore(other.end) && sharesDataWith(other);
        }
    }

    private SharedVolumes() {}

    /**
     * Returns the overlaps on this host, each with the time at which the newer container started.
     *
     * @param since a slot whose newest container is older than this is skipped, unless several of its containers are
     *     running. The result can still include overlaps from before this time
     */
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

    /** Returns whether a slot is worth inspecting: it has a recent replacement, or several running containers. */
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

    /**
     * Finds the containers of a slot that are still running alongside its newest one. Such a container belongs to a
     * task that Swarm has already replaced.
     */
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

    /**
     * Finds the containers that started while another one was using the same data, where at least one of the two has
     * stopped since. If both are still running, {@link #findOngoingOverlaps} reports them.
     */
    private static Stream<Map.Entry<SharedVolume, Instant>> findPastOverlaps(List<Run> runs) {
        // After a power failure, a host without a battery-backed clock may boot with an earlier time, which makes the
        // recorded times meaningless.
        boolean clockWentBack = runs.stream().anyMatch(run -> run.end().isBefore(run.start()));
        return runs.stream()
                .filter(run -> !clockWentBack
                        && runs.stream()
                                .anyMatch(other -> run.startedDuring(other) && !(run.isRunning() && other.isRunning())))
                .map(run -> Map.entry(SharedVolume.ended(run.listed().serviceId()), run.start()));
    }

    /**
     * Reads when a container started and ended. The caller inspects the newer container first, so if an older one is
     * still running, the two have really overlapped.
     */
    private static Optional<Run> inspect(DockerApi api, ListedContainer listed) {
        if (!(api.get("/containers/" + listed.id() + "/json", JsonNode.class)
                instanceof ApiReply.Ok<JsonNode>(JsonNode container))) {
            return Optional.empty();
        }
        JsonNode state = container.path("State");
        Instant end = state.path("Running").asBoolean() ? Instant.MAX : instant(text(state, "FinishedAt"));
        // Docker reports the year 1 as the start time of a container that has never started.
        return Optional.of(new Run(listed, instant(text(state, "StartedAt")), end))
                .filter(run -> run.start().isAfter(Instant.EPOCH));
    }
}
