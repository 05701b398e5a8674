package dev.holdfast.swarm.once;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Freezes containers through cgroups v1 or v2. This works even if the engine hangs. Unlike after {@code docker pause},
 * the engine does not thaw such a container before stopping it.
 */
final class CgroupFreezer implements OnceKeeper.Freezer {
    private static final Logger LOG = LoggerFactory.getLogger(CgroupFreezer.class);

    /** Deeper than any engine puts its containers. */
    private static final int DEPTH = 8;

    /** The values for "not frozen" in v2 and v1. */
    private static final Set<String> RUNS = Set.of("0", "THAWED");

    private final Path root;
    private final FreezeWatchdog guard = new FreezeWatchdog();
    private final Map<String, Path> groups = new HashMap<>();

    /** @param root where the control groups are mounted */
    CgroupFreezer(Path root) {
        Path first = root.resolve("freezer");
        this.root = Files.isDirectory(first) ? first : root;
    }

    @Override
    public void close() {
        guard.close();
    }

    /** {@return the control group of a container, under any parent; null if there is none} */
    private @Nullable Path group(String container) {
        Path known = groups.get(container);
        if (known != null && Files.isDirectory(known)) {
            return known;
        }
        groups.values().removeIf(group -> !Files.isDirectory(group));
        try (Stream<Path> found = Files.find(
                root,
                DEPTH,
                (path, attributes) -> attributes.isDirectory()
                        && path.getFileName().toString().contains(container))) {
            Path group = found.findFirst().orElse(null);
            if (group != null) {
                groups.put(container, group);
            }
            return group;
        } catch (IOException | UncheckedIOException e) {
            LOG.debug("looking for the control group of {}: {}", container, e.toString());
            return null;
        }
    }

    /** {@return the file that freezes a group} */
    private static Path lever(Path group) {
        Path second = group.resolve("cgroup.freeze");
        return Files.exists(second) ? second : group.resolve("freezer.state");
    }

    @Override
    public boolean exists(String container) {
        return group(container) != null;
    }

    @Override
    public boolean canFreeze(String container) {
        Path group = group(container);
        return group != null && Files.isWritable(lever(group));
    }

    @Override
    public boolean isFrozen(String container) {
        Path group = group(container);
        try {
            return group != null
                    && !RUNS.contains(Files.readString(lever(group)).strip());
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void freezeAt(long millis, List<String> containers) {
        guard.setDeadline(
                millis,
                containers.stream().map(this::group).filter(Objects::nonNull).toList());
    }

    @Override
    public void thaw(String container) {
        Path group = group(container);
        if (group != null) {
            thaw(group);
        }
    }

    @Override
    public void end(String container) {
        Path group = group(container);
        if (group == null) {
            return;
        }
        try (Stream<Path> tree = Files.walk(group)) {
            for (Path member : tree.filter(Files::isDirectory).toList()) {
                for (String pid : Files.readAllLines(member.resolve("cgroup.procs"))) {
                    ProcessHandle.of(Long.parseLong(pid)).ifPresent(ProcessHandle::destroyForcibly);
                }
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Cannot kill container {}: {}", container, e.toString());
            return;
        }
        // In cgroups v1 a killed process exits only after a thaw.
        thaw(group);
    }

    private static void thaw(Path group) {
        Path lever = lever(group);
        try {
            Files.writeString(lever, lever.endsWith("cgroup.freeze") ? "0" : "THAWED");
        } catch (IOException e) {
            LOG.warn("Cannot thaw {}: {}", group, e.toString());
        }
    }
}
