package dev.holdfast.agent.control;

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

/** The folder of one running agent. */
public final class RunDir implements Closeable {
    /** The default run-dir. */
    public static final Path DEFAULT = Path.of("/run/holdfast");

    /** In bytes; see unix(7). */
    private static final int MAX_SOCKET_PATH = 106;

    /** For each socket. */
    private static final int MAX_CLIENTS = 16;

    private final Path folder;
    private final FolderLock lock;

    private RunDir(Path folder, FolderLock lock) {
        this.folder = folder;
        this.lock = lock;
    }

    /**
     * Creates the directory if needed and locks it.
     *
     * @throws IOException with a message for the operator: it is too long, it can't be written, or another agent has it
     */
    public static RunDir take(Path folder) throws IOException {
        if (socket(folder).toString().getBytes(StandardCharsets.UTF_8).length > MAX_SOCKET_PATH) {
            throw new IOException("the run-dir " + folder + " is too long: the path of a socket in it may have "
                    + MAX_SOCKET_PATH + " bytes");
        }
        return new RunDir(folder, FolderLock.take(folder, "run-dir", "lock"));
    }

    /** The control socket's path within a run-dir. */
    public static Path socket(Path folder) {
        return folder.resolve("control.sock");
    }

    /** The path of the read-only socket for all users, within a run-dir. */
    public static Path statusSocket(Path folder) {
        return folder.resolve("status.sock");
    }

    /**
     * Opens a socket that only this user may connect to, replacing one that a killed agent left. Creates it in a
     * private directory and then moves it, so other users never have access.
     */
    public Listener listen(Path socket, Consumer<Channel> onClient) throws IOException {
        return listen(socket, onClient, "rw-------");
    }

    /** As {@link #listen(Path, Consumer)}, for all users of this host. */
    Listener listenPublic(Path socket, Consumer<Channel> onClient) throws IOException {
        return listen(socket, onClient, "rw-rw-rw-");
    }

    private Listener listen(Path socket, Consumer<Channel> onClient, String permissions) throws IOException {
        Path privateDir = folder.resolve("new");
        Path newSocket = privateDir.resolve("s");
        Files.deleteIfExists(newSocket);
        Files.deleteIfExists(privateDir);
        Files.createDirectory(
                privateDir, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------")));
        Listener server = new Listener(UnixDomainSocketAddress.of(newSocket), MAX_CLIENTS, onClient);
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
        return folder;
    }

    /** Returns the reason of an error, without the path if possible: the caller's message already names it. */
    public static String reason(IOException e) {
        return switch (e) {
            case AccessDeniedException _ -> "permission denied";
            case FileSystemException f when f.getReason() != null -> f.getReason();
            case FileSystemException f -> f.getClass().getSimpleName() + " " + f.getFile();
            default -> String.valueOf(e.getMessage());
        };
    }

    /** Releases the lock. */
    @Override
    public void close() throws IOException {
        lock.close();
    }
}
