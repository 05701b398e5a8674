package dev.holdfast.lab;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/** Removes control groups that killed engines leave behind, of version 1 (one tree a controller) and 2 (one tree). */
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

    /** What is frozen can't be killed, in version 1. */
    static void thaw(String name) {
        for (Path parent : hierarchies()) {
            try (Stream<Path> tree = Files.find(parent.resolve(name), 4, (path, _) -> path.endsWith("freezer.state"))) {
                for (Path stateFile : tree.toList()) {
                    Files.writeString(stateFile, "THAWED");
                }
            } catch (IOException | UncheckedIOException e) {
                // No such group, or one that goes just now.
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

    /** A process that was killed keeps its group for a moment, until the kernel has done with it. */
    private static void removeTree(Path group) {
        try {
            Await.until("control group " + group + " to be empty", REMOVAL_LIMIT, () -> isRemoved(group));
        } catch (LabException e) {
            // What is left costs nothing, and the other things are to be removed, too.
            System.err.println("lab: " + e.getMessage());
        }
    }

    private static boolean isRemoved(Path group) {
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
