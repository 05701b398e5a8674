package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.instant;
import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.fasterxml.jackson.databind.JsonNode;
import com.github.dockerjava.api.model.Container;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SharedVolume.State;
import dev.holdfast.swarm.core.world.queries.Query;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Finds the old task containers that use the same local data as their replacements, or would do so. Swarm does not
 * always wait for a task to stop before it starts the next one, and it never stops a container that was restarted by
 * hand.
 *
 * <p>The check compares the start and end times that Docker has recorded for the containers, so it also finds an
 * overlap that was short, or that happened while the agent was down.
 */
final class SharedVolumes {

    private static final String SERVICE_LABEL = "com.docker.swarm.service.id";
    private static final String NEWEST_CONTAINERS = "/containers/json?all=true&limit=1000";

    /**
     * Limits how many stopped containers are inspected for a service in a crash loop. The value is the default length
     * of Swarm's task history.
     */
    private static final int MAX_PER_SLOT = 5;

    /**
     * Matches the wrapper from docs/how-to/database.md, which starts the server only once it has an exclusive lock on
     * the path in group 2. Other uses of {@code flock} do not count, because they may not keep two servers apart.
     */
    private static final Pattern LOCK_WRAPPER =
            Pattern.compile("exec (\\d)< *(/[\\w./-]+) *&& *(?:timeout \\w+ +)?flock \\1 *&& *exec ");

    /** How long a wait for the lock counts as an ordinary handover. This is the timeout of the documented wrapper. */
    private static final Duration MAX_LOCK_WAIT = Duration.ofSeconds(60);

    /**
     * A container, as the container list describes it.
     *
     * @param serviceId empty for a standalone container
     * @param slot identifies the replica; a task and its replacements have the same slot, even if the service was
     *     removed and created again in between
     * @param data the volume names and host paths of the local data that it may write to
     * @param lock the path on the host that its command locks before it starts the server
     */
    private record ListedContainer(
            String id,
            String serviceId,
            String slot,
            Instant created,
            boolean running,
            Set<String> data,
            Optional<Path> lock) {

        String shortId() {
            return "%.12s".formatted(id);
        }
    }

    /**
     * The period during which a container last ran.
     *
     * @param end {@link Instant#MAX} if it is still running
     * @param restarted whether it is running although it has exited before. Swarm starts each container only once
     */
    private record Run(ListedContainer listed, Instant start, Instant end, boolean restarted) {

        boolean isRunning() {
            return end.equals(Instant.MAX);
        }

        boolean overlaps(Run other) {
            return !Collections.disjoint(listed.data(), other.listed.data())
                    && start.isBefore(other.end)
                    && other.start.isBefore(end);
        }

        boolean hasSameLockAs(Run other) {
            return listed.lock().isPresent() && listed.lock().equals(other.listed.lock());
        }
    }

    private SharedVolumes() {}

    /** Returns the reports for this host, each with the last time at which it applied. */
    static ApiReply<Map<SharedVolume, Instant>> find(DockerApi api, MountClassifier mounts, Instant now) {
        return api.list(NEWEST_CONTAINERS, Container.class, container -> toListedContainer(container, mounts))
                .map(containers -> {
                    Map<SharedVolume, Instant> reports = new HashMap<>();
                    containers.stream()
                            .filter(listed -> !listed.serviceId().isEmpty()
                                    && !listed.data().isEmpty())
                            .collect(Collectors.groupingBy(ListedContainer::slot))
                            .forEach((_, slot) -> {
                                addReports(inspectSlot(api, slot, now), now, reports);
                                findOtherUser(slot, containers).ifPresent(report -> reports.put(report, now));
                            });
                    return reports;
                });
    }

    /** Finds a container that uses the data of a slot that no longer runs on this host, for example to inspect it. */
    private static Optional<SharedVolume> findOtherUser(List<ListedContainer> slot, List<ListedContainer> all) {
        ListedContainer last = slot.getFirst();
        if (slot.stream().anyMatch(ListedContainer::running)) {
            return Optional.empty();
        }
        return all.stream()
                .filter(other -> other.running() && !Collections.disjoint(other.data(), last.data()))
                .findFirst()
                .map(other -> new SharedVolume(last.serviceId(), other.shortId(), State.OTHER_USER));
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
                "running".equals(container.getState()) || "paused".equals(container.getState()),
                mounts.writableLocalData(container),
                findLock(container));
    }

    /** Returns the locked path on the host. A lock outside of the mounts is private to the container, and useless. */
    private static Optional<Path> findLock(Container container) {
        Matcher wrapper = LOCK_WRAPPER.matcher(Objects.requireNonNullElse(container.getCommand(), ""));
        if (!wrapper.find()) {
            return Optional.empty();
        }
        Path locked = Path.of(wrapper.group(2));
        return orEmpty(container.getMounts()).stream()
                .filter(mount -> locked.startsWith(text(mount.getDestination())))
                .max(Comparator.comparing(mount -> text(mount.getDestination())))
                .filter(mount -> !text(mount.getSource()).isEmpty())
                .map(mount -> Path.of(text(mount.getSource()))
                        .resolve(Path.of(text(mount.getDestination())).relativize(locked)));
    }

    /**
     * Inspects a slot's running containers, and its stopped ones if it has a recent replacement. The newer container is
     * inspected first, so if an older one is still running, the two have really overlapped.
     */
    private static List<Run> inspectSlot(DockerApi api, List<ListedContainer> newestFirst, Instant now) {
        boolean hasRecentReplacement = newestFirst.size() > 1
                && newestFirst.getFirst().created().isAfter(now.minus(Query.FindSharedVolumes.RETENTION));
        return IntStream.range(0, newestFirst.size())
                .filter(i -> newestFirst.get(i).running() || (hasRecentReplacement && i < MAX_PER_SLOT))
                .mapToObj(i -> inspect(api, newestFirst.get(i)))
                .flatMap(Optional::stream)
                .toList();
    }

    private static Optional<Run> inspect(DockerApi api, ListedContainer listed) {
        if (!(api.get("/containers/" + listed.id() + "/json", JsonNode.class)
                instanceof ApiReply.Ok<JsonNode>(JsonNode container))) {
            return Optional.empty();
        }
        JsonNode state = container.path("State");
        boolean running = state.path("Running").asBoolean();
        // Docker reports the year 1 for a container that has never started, or has never exited.
        Instant start = instant(text(state, "StartedAt"));
        Instant exit = instant(text(state, "FinishedAt"));
        if (!start.isAfter(Instant.EPOCH)) {
            return Optional.empty();
        }
        return Optional.of(
                new Run(listed, start, running ? Instant.MAX : exit, running && exit.isAfter(Instant.EPOCH)));
    }

    /** Compares each container of a slot with the newer ones. */
    private static void addReports(List<Run> newestFirst, Instant now, Map<SharedVolume, Instant> reports) {
        // After a power failure, a host without a battery-backed clock may boot with an earlier time, which makes the
        // recorded times meaningless.
        boolean clockWentBack = newestFirst.stream().anyMatch(run -> run.end().isBefore(run.start()));
        BinaryOperator<Instant> later = BinaryOperator.maxBy(Instant::compareTo);
        for (int i = 0; i < newestFirst.size(); i++) {
            Run old = newestFirst.get(i);
            // The old container's own service may have been removed, so the report names the slot's current one.
            Function<State, SharedVolume> report = state -> new SharedVolume(
                    newestFirst.getFirst().listed().serviceId(), old.listed().shortId(), state);
            if (old.restarted()) {
                reports.put(report.apply(State.LEFTOVER), now);
            }
            for (Run newer : newestFirst.subList(0, i)) {
                classify(old, newer, newestFirst.getFirst(), now)
                        .filter(state -> state != State.ENDED || !clockWentBack)
                        .ifPresent(state -> reports.merge(
                                report.apply(state),
                                state == State.ENDED ? Collections.min(List.of(old.end(), newer.end())) : now,
                                later));
            }
        }
    }

    private static Optional<State> classify(Run old, Run newer, Run newest, Instant now) {
        if (!old.overlaps(newer)) {
            return Optional.empty();
        }
        if (!old.hasSameLockAs(newer)) {
            return Optional.of(old.isRunning() && newer.isRunning() ? State.OVERLAPPING : State.ENDED);
        }
        // A newer container that has given up still counts, because Swarm replaces it with another one that waits.
        Duration wait = Duration.between(newer.start(), newer.isRunning() ? now : newer.end());
        boolean holdsLock = old.isRunning() && old.start().isBefore(newer.start());
        boolean willNotExit = old.restarted() || (newest.isRunning() && wait.compareTo(MAX_LOCK_WAIT) >= 0);
        return holdsLock && willNotExit ? Optional.of(State.BLOCKING) : Optional.empty();
    }
}
