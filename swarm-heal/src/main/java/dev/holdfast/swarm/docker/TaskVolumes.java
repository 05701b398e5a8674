package dev.holdfast.swarm.docker;

import static dev.holdfast.swarm.docker.DockerJson.orEmpty;
import static dev.holdfast.swarm.docker.DockerJson.orZero;
import static dev.holdfast.swarm.docker.DockerJson.text;

import com.github.dockerjava.api.model.Container;
import com.github.dockerjava.api.model.ContainerMount;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.LocalVolume;
import dev.holdfast.swarm.core.cluster.MisplacedMount;
import dev.holdfast.swarm.core.cluster.SwarmService;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Examines the mounts of a task's container for the two mistakes that lose data without any host failing: a volume that
 * has been replaced, and one that is mounted at the wrong path. What cannot be read on the host's disk is left out.
 *
 * @param imageVolumes returns the paths that the image of the container with an ID declares as volumes
 */
record TaskVolumes(MountClassifier mounts, Supplier<HostFiles> files, Function<String, Set<String>> imageVolumes) {

    /** Docker creates a volume with driver options just before the container, and rounds its time down. */
    private static final long SECONDS_BEFORE_CONTAINER = 1;

    /** Other volumes are created after the container's file system, which can be slow. */
    private static final long SECONDS_AFTER_CONTAINER = 120;

    /** Returns the container's named volumes in Docker's data root. */
    List<LocalVolume> listLocal(Container container) {
        String serviceId = text(orEmpty(container.getLabels()).get("com.docker.swarm.service.id"));
        List<LocalVolume> volumes = new ArrayList<>();
        for (ContainerMount mount : orEmpty(container.getMounts())) {
            if (text(mount.getDriver()).equals("local")
                    && mounts.classifyContainerMount(container, mount) == DataLocation.LOCAL
                    && !mounts.isBoundToDirectory(container, mount)) {
                readCreationTime(mount).ifPresent(createdAt -> {
                    long delay = createdAt - orZero(container.getCreated());
                    boolean isForTask = delay >= -SECONDS_BEFORE_CONTAINER && delay <= SECONDS_AFTER_CONTAINER;
                    volumes.add(new LocalVolume(
                            serviceId, SwarmService.dataKey(text(mount.getName())), createdAt, isForTask));
                });
            }
        }
        // Docker lists the mounts in a random order.
        volumes.sort(Comparator.comparing(LocalVolume::key));
        return volumes;
    }

    /**
     * Reads the time of the directory around {@code _data}, in which nothing else changes. The API's {@code CreatedAt}
     * is a change time, which Docker 20.10 even takes from {@code _data} itself.
     */
    private Optional<Long> readCreationTime(ContainerMount volume) {
        return files.get()
                .find(Path.of(text(volume.getSource()), ".."))
                .map(directory -> directory.toFile().lastModified() / 1000)
                .filter(seconds -> seconds > 0);
    }

    /** Returns the mount that misses a volume of the image, unless that volume is known to be empty. */
    Optional<MisplacedMount> findMisplaced(Container container) {
        List<ContainerMount> all = orEmpty(container.getMounts()).stream()
                .sorted(Comparator.comparing(TaskVolumes::targetOf))
                .toList();
        List<ContainerMount> anonymous =
                all.stream().filter(MountClassifier::isAnonymousVolume).toList();
        if (anonymous.isEmpty()) {
            return Optional.empty();
        }
        List<ContainerMount> data = all.stream()
                .filter(mount -> Boolean.TRUE.equals(mount.getRw())
                        && mounts.classifyContainerMount(container, mount) != DataLocation.NONE)
                .toList();
        for (ContainerMount mount : data) {
            List<String> paths = anonymous.stream()
                    .filter(volume -> (targetOf(volume).startsWith(targetOf(mount)) && countEntries(volume, 1) != 0)
                            || (isDirectlyIn(volume, mount) && isUsedInstead(container, volume, data)))
                    .map(volume -> targetOf(volume).toString())
                    // An anonymous volume in the service's own spec is intended, as for node_modules.
                    .filter(path -> imageVolumes.apply(text(container.getId())).stream()
                            .anyMatch(declared -> Path.of(declared).equals(Path.of(path))))
                    .toList();
            if (!paths.isEmpty()) {
                Optional<String> name = Optional.of(text(mount.getName())).filter(Predicate.not(String::isEmpty));
                return Optional.of(new MisplacedMount(name, targetOf(mount).toString(), paths));
            }
        }
        return Optional.empty();
    }

    private static boolean isDirectlyIn(ContainerMount outer, ContainerMount inner) {
        return targetOf(outer).equals(targetOf(inner).getParent());
    }

    /**
     * Returns whether the service has written to an anonymous volume, but not to the mounts inside it. Many images keep
     * their program in such a volume, and users mount only the directories that are worth keeping.
     */
    private boolean isUsedInstead(Container container, ContainerMount anonymous, List<ContainerMount> data) {
        List<ContainerMount> inside = data.stream()
                .filter(mount -> targetOf(mount).startsWith(targetOf(anonymous)))
                .toList();
        return countEntries(anonymous, inside.size() + 1) > inside.size()
                && inside.stream()
                        // A listing of a network share could hang.
                        .allMatch(mount -> mounts.classifyContainerMount(container, mount) == DataLocation.LOCAL
                                && countEntries(mount, 1) == 0);
    }

    /** Counts the entries of a mount up to a limit, and returns -1 if it is not a directory that can be read. */
    private long countEntries(ContainerMount mount, int limit) {
        try (Stream<Path> entries = Files.list(files.get().resolve(Path.of(text(mount.getSource()))))) {
            return entries.limit(limit).count();
        } catch (IOException | UncheckedIOException _) {
            return -1;
        }
    }

    private static Path targetOf(ContainerMount mount) {
        return Path.of(text(mount.getDestination()));
    }
}
