package dev.holdfast.agent.control;

import java.io.Closeable;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Locks a directory for one agent. The kernel releases the lock when the process ends, so there is no stale pid file.
 */
public final class FolderLock implements Closeable {
    private static final Set<PosixFilePermission> OWNER =
            Set.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

    private final FileChannel channel;

    private FolderLock(FileChannel channel) {
        this.channel = channel;
    }

    /** Another agent holds the lock. */
    public static final class HeldException extends IOException {
        private static final long serialVersionUID = 1L;

        HeldException(String message) {
            super(message);
        }
    }

    /**
     * Creates the directory if needed and locks it.
     *
     * @param name what the operator calls it, such as {@code run-dir}
     * @param file the name of the file that is locked
     * @throws HeldException if another agent has it
     * @throws IOException with a message for the operator: it can't be written or locked
     */
    public static FolderLock take(Path folder, String name, String file) throws IOException {
        FileChannel channel;
        try {
            Files.createDirectories(folder);
            // Also open for reading: a write-only open would block if the file were a FIFO. Only the owner gets access,
            // because anyone who can open the file could lock it and keep the agent from starting.
            channel = FileChannel.open(
                    folder.resolve(file),
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(OWNER));
            Files.setPosixFilePermissions(folder.resolve(file), OWNER);
        } catch (IOException e) {
            throw new IOException("the " + name + " " + folder + " can't be used: " + RunDir.reason(e), e);
        }
        @Nullable FileLock lock = null;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            // This process already holds the lock.
        } catch (IOException e) {
            channel.close();
            throw new IOException("the " + name + " " + folder + " can't be locked: " + RunDir.reason(e), e);
        }
        if (lock == null) {
            channel.close();
            throw new HeldException("another agent runs with the " + name + " " + folder);
        }
        return new FolderLock(channel);
    }

    /** Releases the lock. */
    @Override
    public void close() throws IOException {
        channel.close();
    }
}
