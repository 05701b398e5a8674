package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Removes the cgroups that killed engines leave behind. Supports cgroup v1, which has one hierarchy per controller, and
 * cgroup v2, which has a single one.
 */
final class Cgroups {
    private static final Path ROOT = Path.of("/sys/fs/cgroup");
    private static final Duration REMOVAL_LIMIT = Duration.ofSeconds(5);

    private Cgroups() {}

    static void remove(String name) {
        if (!Files.isDirectory(ROOT)) {
            return;
        }
        for (Path parent : hierarchies()) {
            Path group = parent.resolve(name);
            if (Files.isDirectory(group)) {
                removeTree(group);
            }
        }
    }

    /** Thaws the cgroup and its descendants, because frozen processes cannot be killed under cgroup v1. */
    static void thaw(String name) {
        for (Path parent : hierarchies()) {
            // A depth of 4 finds the files of the cgroup and of three levels below it. Docker's containers are on the
            // first of those levels.
            try (Stream<Path> tree = Files.find(parent.resolve(name), 4, (path, _) -> path.endsWith("freezer.state"))) {
                for (Path stateFile : tree.toList()) {
                    Files.writeString(stateFile, "THAWED");
                }
            } catch (IOException | UncheckedIOException e) {
                // The cgroup does not exist in this hierarchy, or is being removed.
            }
        }
    }

    private static List<Path> hierarchies() {
        try (Stream<Path> below = Files.list(ROOT)) {
            return Stream.concat(Stream.of(ROOT), below.filter(Files::isDirectory))
                    .toList();
        } catch (IOException e) {
            return List.of();
        }
    }

    /** Retries for a moment, because a killed process stays in its cgroup until the kernel has cleaned it up. */
    private static void removeTree(Path group) {
        try {
            waitFor("cgroup " + group + " to be empty", REMOVAL_LIMIT).until(() -> tryRemove(group));
        } catch (LabException | ConditionTimeoutException e) {
            // A leftover cgroup is harmless, so carry on with the rest of the cleanup.
            System.err.println("lab: " + e.getMessage());
        }
    }

    /** Deletes the cgroup and its descendants, children first, and returns whether the cgroup is gone. */
    private static boolean tryRemove(Path group) {
        try (Stream<Path> tree = Files.walk(group)) {
            for (Path directory : tree.filter(Files::isDirectory)
                    .sorted(Comparator.reverseOrder())
                    .toList()) {
                Files.deleteIfExists(directory);
            }
            return true;
        } catch (IOException | UncheckedIOException e) {
            return !Files.exists(group);
        }
    }
}
