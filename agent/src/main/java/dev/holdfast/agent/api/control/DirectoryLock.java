package dev.holdfast.agent.api.control;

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
 * An exclusive lock that keeps two agents from using the same directory. It is a file lock, which the kernel
 * releases when the process ends, so unlike a pid file it cannot go stale.
 */
public final class DirectoryLock implements Closeable {
    private static final Set<PosixFilePermission> OWNER_ONLY =
            Set.of(PosixFilePermission.OWNER_READ, PosixFilePermission.OWNER_WRITE);

    private final FileChannel channel;

    private DirectoryLock(FileChannel channel) {
        this.channel = channel;
    }

    /** Another agent holds the lock. */
    public static final class AlreadyLockedException extends IOException {
        private static final long serialVersionUID = 1L;

        AlreadyLockedException(String message) {
            super(message);
        }
    }

    /**
     * Creates the directory if needed and locks it.
     *
     * @param displayName the directory's name in error messages, such as {@code run-dir}
     * @param lockFile the name of the lock file within the directory
     * @throws AlreadyLockedException if another agent holds the lock
     * @throws IOException if the directory cannot be written or locked; the message is for the operator
     */
    public static DirectoryLock acquire(Path directory, String displayName, String lockFile) throws IOException {
        FileChannel channel;
        try {
            Files.createDirectories(directory);
            // Also open for reading: a write-only open would block if the file were a FIFO. Only the owner gets access,
            // because anyone who can open the file could lock it and keep the agent from starting.
            channel = FileChannel.open(
                    directory.resolve(lockFile),
                    Set.of(StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE),
                    PosixFilePermissions.asFileAttribute(OWNER_ONLY));
            Files.setPosixFilePermissions(directory.resolve(lockFile), OWNER_ONLY);
        } catch (IOException e) {
            throw new IOException(
                    "cannot use the " + displayName + " " + directory + ": " + RunDir.describeError(e), e);
        }
        @Nullable FileLock lock = null;
        try {
            lock = channel.tryLock();
        } catch (OverlappingFileLockException e) {
            // This process already holds the lock.
        } catch (IOException e) {
            channel.close();
            throw new IOException(
                    "cannot lock the " + displayName + " " + directory + ": " + RunDir.describeError(e), e);
        }
        if (lock == null) {
            channel.close();
            throw new AlreadyLockedException("another agent is running with the " + displayName + " " + directory);
        }
        return new DirectoryLock(channel);
    }

    /** Releases the lock. */
    @Override
    public void close() throws IOException {
        channel.close();
    }
}
