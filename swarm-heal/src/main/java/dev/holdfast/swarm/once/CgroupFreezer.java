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
import java.util.function.LongPredicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Freezes containers through cgroups v1 or v2. This works even if the engine hangs. Before the engine stops a container, it undoes a
 * {@code docker pause}, but not this freeze.
 */
final class CgroupFreezer implements OnceKeeper.Freezer {
    private static final Logger LOG = LoggerFactory.getLogger(CgroupFreezer.class);

    /** Deeper than any engine puts its containers. */
    private static final int MAX_DEPTH = 8;

    /** The values for "not frozen" in v2 and v1. */
    private static final Set<String> THAWED_VALUES = Set.of("0", "THAWED");

    private final Path root;
    private final FreezeWatchdog watchdog;
    private final LongPredicate killer;
    private final Map<String, Path> groups = new HashMap<>();

    /**
     * Uses the kernel's cgroups.
     *
     * @param owner identifies this agent, also after a restart
     */
    CgroupFreezer(String owner) {
        this(Path.of("/sys/fs/cgroup"), new FreezeWatchdog(owner, FreezeWatchdog.SCRIPT), CgroupFreezer::killProcess);
    }

    /**
     * For tests.
     *
     * @param root where the cgroups are mounted
     * @param killer kills a process by its id; false if it lives on
     */
    CgroupFreezer(Path root, FreezeWatchdog watchdog, LongPredicate killer) {
        this.watchdog = watchdog;
        this.killer = killer;
        Path v1Root = root.resolve("freezer");
        this.root = Files.isDirectory(v1Root) ? v1Root : root;
    }

    @Override
    public void close() {
        watchdog.close();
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
                MAX_DEPTH,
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
    private static Path freezeFile(Path group) {
        Path v2File = group.resolve("cgroup.freeze");
        return Files.exists(v2File) ? v2File : group.resolve("freezer.state");
    }

    @Override
    public boolean exists(String container) {
        return group(container) != null;
    }

    @Override
    public boolean canFreeze(String container) {
        Path group = group(container);
        return group != null && Files.isWritable(freezeFile(group)) && !watchdog.hasFailed();
    }

    @Override
    public boolean isFrozen(String container) {
        Path group = group(container);
        try {
            return group != null
                    && !THAWED_VALUES.contains(
                            Files.readString(freezeFile(group)).strip());
        } catch (IOException e) {
            return false;
        }
    }

    @Override
    public void freezeAt(long millis, List<String> containers) {
        watchdog.setDeadline(
                millis,
                containers.stream().map(this::group).filter(Objects::nonNull).toList());
    }

    @Override
    public void thaw(String container) {
        Path group = group(container);
        if (group != null) {
            setFrozen(group, false);
        }
    }

    @Override
    public void kill(String container) {
        Path group = group(container);
        if (group == null) {
            return;
        }
        // Freeze first, so that no process forks meanwhile, and none runs on if the kill fails.
        setFrozen(group, true);
        try (Stream<Path> tree = Files.walk(group)) {
            for (Path member : tree.filter(Files::isDirectory).toList()) {
                for (String pid : Files.readAllLines(member.resolve("cgroup.procs"))) {
                    if (!killer.test(Long.parseLong(pid))) {
                        throw new IOException(
                                "process " + pid + " stays frozen, because this agent may not kill it (CAP_KILL)");
                    }
                }
            }
        } catch (IOException | UncheckedIOException e) {
            LOG.warn("Cannot kill container {}: {}", container, e.toString());
            return;
        }
        // In cgroups v1 a killed process exits only after a thaw.
        setFrozen(group, false);
    }

    private static boolean killProcess(long pid) {
        return ProcessHandle.of(pid)
                .map(process -> process.destroyForcibly() || !process.isAlive())
                .orElse(true);
    }

    @Override
    public void cancelEarlierAgent() {
        watchdog.endOrphans();
    }

    private static void setFrozen(Path group, boolean frozen) {
        Path file = freezeFile(group);
        try {
            Files.writeString(
                    file, file.endsWith("cgroup.freeze") ? (frozen ? "1" : "0") : (frozen ? "FROZEN" : "THAWED"));
        } catch (IOException e) {
            LOG.warn("Cannot {} {}: {}", frozen ? "freeze" : "thaw", group, e.toString());
        }
    }
}
