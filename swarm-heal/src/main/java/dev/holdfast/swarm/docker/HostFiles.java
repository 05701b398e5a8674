package dev.holdfast.swarm.docker;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * Translates a path on the host to the path at which this process can read it. Use it for every file that belongs to
 * Docker or to the operating system, because the same path in a container names a file of the image, or nothing.
 *
 * <p>The package reads the host's files directly. A privileged container with {@code --pid host} reaches all of them
 * through {@code /proc/1/root}. Any other container sees only what is mounted into it, and knows nothing about the
 * other paths, not even whether they exist.
 *
 * @param root the directory in which the host's files appear
 * @param isVisible tests whether a path below that directory shows the host's file
 */
public record HostFiles(Path root, Predicate<Path> isVisible) {
    /** The kernel's limit on the number of symbolic links in a path. */
    static final int MAX_SYMLINKS = 40;

    private static final Path OWN_ROOT = Path.of("/");

    /** Returns the files of the host on which this process runs. */
    public static HostFiles ofThisHost() {
        if (!OwnContainer.exists()) {
            return new HostFiles(OWN_ROOT, _ -> true);
        }
        return ofProcess(1).orElseGet(() -> new HostFiles(OWN_ROOT, MountTable.ofThisProcess()::isOnMount));
    }

    /** Returns the files as a process of the host sees them, or empty if this process lacks the privileges. */
    static Optional<HostFiles> ofProcess(long pid) {
        Path root = Path.of("/proc/" + pid + "/root");
        try {
            // Without --pid host, process 1 belongs to the container.
            boolean isOwnContainer = Files.isSameFile(root, OWN_ROOT) && OwnContainer.exists();
            return isOwnContainer ? Optional.empty() : Optional.of(new HostFiles(root, _ -> true));
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /**
     * Returns the path at which this process can read the host's file, which need not exist.
     *
     * @throws IOException if this process cannot see that part of the host's file system
     */
    public Path resolve(Path path) throws IOException {
        Path real = followLinks(OWN_ROOT.resolve(path).normalize(), MAX_SYMLINKS);
        if (!isVisible.test(real)) {
            throw new FileSystemException(real + ", which is not mounted in Holdfast's container");
        }
        return underRoot(real);
    }

    /** Like {@link #resolve}, but returns empty if the file does not exist or this process cannot see it. */
    public Optional<Path> find(Path path) {
        try {
            Path resolved = resolve(path);
            return Files.exists(resolved) ? Optional.of(resolved) : Optional.empty();
        } catch (IOException _) {
            return Optional.empty();
        }
    }

    /** Returns whether the file is known not to exist, as opposed to being hidden from this process. */
    boolean isMissing(Path path) {
        try {
            return Files.notExists(resolve(path));
        } catch (IOException _) {
            return false;
        }
    }

    /** The kernel would resolve an absolute link against the root of this process instead of the host's. */
    private Path followLinks(Path path, int linksLeft) throws IOException {
        Path prefix = OWN_ROOT;
        for (Path name : path) {
            prefix = prefix.resolve(name);
            Optional<Path> target = readLink(prefix);
            if (target.isPresent() && linksLeft > 0) {
                return followLinks(target.get().resolve(prefix.relativize(path)).normalize(), linksLeft - 1);
            }
        }
        return path;
    }

    /** Returns the target's path on the host, or empty unless the path is known to be a symbolic link. */
    Optional<Path> readLink(Path path) throws IOException {
        Path link = underRoot(path);
        return isVisible.test(path) && Files.isSymbolicLink(link)
                ? Optional.of(path.resolveSibling(Files.readSymbolicLink(link)))
                : Optional.empty();
    }

    private Path underRoot(Path path) {
        return root.resolve(OWN_ROOT.relativize(path));
    }
}
