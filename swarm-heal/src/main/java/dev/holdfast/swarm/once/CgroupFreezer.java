package dev.holdfast.swarm.once;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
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

    /** The values for "not frozen" in v2 and v1. */
    private static final Set<String> THAWED_VALUES = Set.of("0", "THAWED");

    private final Path root;
    private final FreezeWatchdog watchdog;
    private final LongPredicate killer;
    private final Path proc;

    /** By container id; empty for one whose group this agent can't see. */
    private final Map<String, String> groups = new ConcurrentHashMap<>();

    /**
     * Uses the kernel's cgroups.
     *
     * @param owner identifies this agent, also after a restart
     */
    CgroupFreezer(String owner) {
        this(
                Path.of("/sys/fs/cgroup"),
                Path.of("/proc"),
                new FreezeWatchdog(owner, FreezeWatchdog.SCRIPT),
                CgroupFreezer::killProcess);
    }

    /**
     * For tests.
     *
     * @param root where the cgroups are mounted
     * @param killer kills a process by its id; false if it lives on
     */
    CgroupFreezer(Path root, Path proc, FreezeWatchdog watchdog, LongPredicate killer) {
        this.proc = proc;
        this.watchdog = watchdog;
        this.killer = killer;
        Path v1Root = root.resolve("freezer");
        this.root = Files.isDirectory(v1Root) ? v1Root : root;
    }

    @Override
    public void close() {
        watchdog.close();
    }

    @Override
    public void locate(List<String> containers, Function<String, OptionalLong> pids) {
        groups.keySet().removeIf(container -> !containers.contains(container) && !exists(container));
        for (String container : containers) {
            if (!groups.containsKey(container)) {
                OptionalLong pid = pids.apply(container);
                if (pid.isEmpty()) {
                    // An engine that hangs would cost its time-out for each.
                    return;
                }
                String group = groupOf(container, proc.resolve(Long.toString(pid.getAsLong())));
                groups.put(container, group.isEmpty() ? inEnginesNamespace(container, pid.getAsLong()) : group);
            }
        }
    }

    /** Asks the process, because any user can make a group with the container's name. The process may be in a subgroup. */
    private String groupOf(String container, Path process) {
        String controller = root.endsWith("freezer") ? "(?:[^:]*,)?freezer(?:,[^:]*)?" : "";
        Pattern line = Pattern.compile(
                "(?m)^\\d+:" + controller + ":/(\\P{Cc}*?" + Pattern.quote(container) + "[\\w.]*)(?:/|$)");
        try {
            Matcher found = line.matcher(Files.readString(process.resolve("cgroup"), StandardCharsets.ISO_8859_1));
            return found.find() && !found.group(1).startsWith("..")
                    ? root.resolve(found.group(1)).toString()
                    : "";
        } catch (IOException e) {
            LOG.debug("looking for the control group of {}: {}", container, e.toString());
            return "";
        }
    }

    /** An engine in a pid namespace tells the id there. A user could give a process that id, but not a group that root owns. */
    private String inEnginesNamespace(String container, long pid) {
        Pattern ids = Pattern.compile("(?m)^NSpid:.*\\t" + pid + "\\b");
        try (DirectoryStream<Path> processes = Files.newDirectoryStream(proc, "[0-9]*")) {
            for (Path process : processes) {
                String group = groupOf(container, process);
                if (!group.isEmpty() && isGenuine(process, ids, Path.of(group))) {
                    return group;
                }
            }
        } catch (IOException e) {
            LOG.debug("looking for the process of {}: {}", container, e.toString());
        }
        return "";
    }

    private boolean isGenuine(Path process, Pattern ids, Path group) {
        try {
            return Files.getOwner(group).equals(Files.getOwner(root))
                    && ids.matcher(Files.readString(process.resolve("status"), StandardCharsets.ISO_8859_1))
                            .find();
        } catch (IOException _) {
            // It has ended meanwhile.
            return false;
        }
    }

    @Override
    public Map<String, String> groups(List<String> containers) {
        return containers.stream()
                .filter(this::exists)
                .collect(Collectors.toMap(container -> container, container -> groups.getOrDefault(container, "")));
    }

    @Override
    public void remember(Map<String, String> saved) {
        groups.putAll(saved);
    }

    /** {@return the control group of a container; null if there is none} */
    private @Nullable Path group(String container) {
        String group = groups.getOrDefault(container, "");
        return !group.isEmpty() && Files.isDirectory(Path.of(group)) ? Path.of(group) : null;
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
