package dev.holdfast.swarm.host;

import static java.nio.file.StandardOpenOption.CREATE_NEW;
import static java.nio.file.StandardOpenOption.SYNC;
import static java.nio.file.StandardOpenOption.WRITE;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;

/**
 * Replaces a file so that readers see either its old or its new content, never a part.
 *
 * <p>The content is staged in the hidden sibling file {@code .NAME.tmp}, which is then renamed. The name is fixed, so
 * crashes leave at most one such file behind. Two threads must not replace the same file at once.
 */
public final class AtomicFile implements AutoCloseable {
    /** Who can read the file, and whether it has to survive a power failure. */
    public enum Mode {
        /** Only the owner can read the file, and it is synced to disk. For state, configuration and secrets. */
        PRIVATE_DURABLE,
        /** The umask decides who can read the file, and it is not synced. For files under {@code /run}. */
        PUBLIC_VOLATILE
    }

    private final Path target;
    private final Path staged;
    private final Mode mode;

    public AtomicFile(Path target, Mode mode) {
        this.target = target.toAbsolutePath();
        this.staged = target.resolveSibling("." + target.getFileName() + ".tmp");
        this.mode = mode;
    }

    /** Replaces or creates a file in one step. Its directory must exist. */
    public static void write(Path target, byte[] content, Mode mode) throws IOException {
        try (AtomicFile file = new AtomicFile(target, mode)) {
            file.stage(content);
            file.commit();
        }
    }

    /** Writes the new content, but leaves the target unchanged until {@link #commit}. */
    public void stage(byte[] content) throws IOException {
        // A leftover file may have different permissions, or be a symbolic link.
        Files.deleteIfExists(staged);
        if (mode == Mode.PRIVATE_DURABLE) {
            Files.createFile(
                    staged, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
            Files.write(staged, content, WRITE, SYNC);
        } else {
            Files.write(staged, content, WRITE, CREATE_NEW);
        }
    }

    /** Puts the staged content in place. */
    public void commit() throws IOException {
        Files.move(staged, target, StandardCopyOption.ATOMIC_MOVE);
        if (mode == Mode.PRIVATE_DURABLE) {
            syncDirectory(target.resolveSibling("."));
        }
    }

    /** Discards staged content that was not committed. */
    @Override
    public void close() throws IOException {
        Files.deleteIfExists(staged);
    }

    /** Makes the creation or renaming of a file in the directory survive a power failure. */
    static void syncDirectory(Path directory) throws IOException {
        try (FileChannel channel = FileChannel.open(directory)) {
            channel.force(true);
        }
    }
}
