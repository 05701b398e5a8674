package dev.holdfast.agent.api.control;

import dev.holdfast.peer.net.Listener;
import io.netty.channel.Channel;
import java.io.Closeable;
import java.io.IOException;
import java.net.UnixDomainSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.function.Consumer;

/**
 * The agent's runtime directory, which contains its Unix sockets and its {@link StateFile}. An open instance
 * holds a lock on the directory, so that only one agent uses it.
 */
public final class RunDir implements Closeable {
    /** The directory that is used without {@code --run-dir}. */
    public static final Path DEFAULT = Path.of("/run/holdfast");

    /** The longest usable path of a Unix socket; see unix(7). */
    private static final int MAX_SOCKET_PATH_BYTES = 106;

    private static final int MAX_CLIENTS_PER_SOCKET = 16;

    private final Path directory;
    private final DirectoryLock lock;

    private RunDir(Path directory, DirectoryLock lock) {
        this.directory = directory;
        this.lock = lock;
    }

    /**
     * Creates the directory if needed and locks it.
     *
     * @throws IOException if the path is too long, unwritable or locked; the message is for the operator
     */
    public static RunDir acquire(Path directory) throws IOException {
        if (controlSocket(directory).toString().getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH_BYTES) {
            throw new IOException("the run-dir path " + directory
                    + " is too long, because a socket's path is limited to " + MAX_SOCKET_PATH_BYTES + " bytes");
        }
        return new RunDir(directory, DirectoryLock.acquire(directory, "run-dir", "lock"));
    }

    /** Returns the path of the socket that accepts all commands. */
    public static Path controlSocket(Path directory) {
        return directory.resolve("control.sock");
    }

    /** Returns the path of the read-only socket that all users may connect to. */
    public static Path statusSocket(Path directory) {
        return directory.resolve("status.sock");
    }

    /**
     * Opens a socket that only this user may connect to, replacing one that a killed agent has left behind. The socket
     * is created in a private directory and then moved into place, so that other users never have access to it.
     */
    public Listener listen(Path socket, Consumer<Channel> onClient) throws IOException {
        return listen(socket, onClient, "rw-------");
    }

    /** Like {@link #listen(Path, Consumer)}, but allows all users of this host to connect. */
    Listener listenPublic(Path socket, Consumer<Channel> onClient) throws IOException {
        return listen(socket, onClient, "rw-rw-rw-");
    }

    private Listener listen(Path socket, Consumer<Channel> onClient, String permissions) throws IOException {
        // The names are short so that the temporary path is no longer than the final one.
        Path privateDir = directory.resolve("new");
        Path newSocket = privateDir.resolve("s");
        Files.deleteIfExists(newSocket);
        Files.deleteIfExists(privateDir);
        Files.createDirectory(
                privateDir, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Listener server = new Listener(UnixDomainSocketAddress.of(newSocket), MAX_CLIENTS_PER_SOCKET, onClient);
        try {
            Files.setPosixFilePermissions(newSocket, PosixFilePermissions.fromString(permissions));
            Files.move(newSocket, socket, StandardCopyOption.ATOMIC_MOVE);
            Files.delete(privateDir);
            return server;
        } catch (IOException | RuntimeException e) {
            server.close();
            throw e;
        }
    }

    public Path path() {
        return directory;
    }

    /** Returns the reason of an error, without the path if possible: the caller's message already names it. */
    public static String describeError(IOException e) {
        return switch (e) {
            case AccessDeniedException _ -> "permission denied";
            case FileSystemException failure when failure.getReason() != null -> failure.getReason();
            case FileSystemException failure -> failure.getClass().getSimpleName() + " " + failure.getFile();
            default -> String.valueOf(e.getMessage());
        };
    }

    /** Releases the lock. */
    @Override
    public void close() throws IOException {
        lock.close();
    }
}
