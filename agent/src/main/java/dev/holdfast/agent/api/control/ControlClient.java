package dev.holdfast.agent.api.control;

import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.swarm.docker.OwnContainer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;

/**
 * Sends commands to a running agent's {@link ControlServer}, through a Unix socket in the agent's run directory.
 * Every failure becomes a {@link ControlException} with a message for the user.
 */
public final class ControlClient {
    /** The command to suggest for starting the agent. */
    public static final String START_COMMAND = "sudo systemctl start holdfast";

    private static final int MAX_RESPONSE_BYTES = 16 << 20;
    private static final String START_HINT = "To start it, run: " + START_COMMAND;

    private final Path runDir;
    private final Duration timeout;

    /** Creates a client with a timeout of five seconds. */
    public ControlClient(Path runDir) {
        this(runDir, Duration.ofSeconds(5));
    }

    /** Creates a client that waits up to {@code timeout} for each response. */
    public ControlClient(Path runDir, Duration timeout) {
        this.runDir = runDir;
        this.timeout = timeout;
    }

    /**
     * Sends a command and waits for its result.
     *
     * @throws ControlException if no agent responds, or the command fails
     */
    public <R> R send(String command, Class<R> resultType) throws ControlException {
        return send(command, new ControlServer.Empty(), resultType);
    }

    /** Sends a command with arguments and waits for its result. */
    public <R> R send(String command, Record arguments, Class<R> resultType) throws ControlException {
        Path socket = socketFor(command);
        try {
            return ControlCodec.decodeResult(
                    exchange(socket, ControlCodec.encodeRequest(command, arguments)), resultType);
        } catch (IOException e) {
            throw new ControlException(
                    "the process listening on " + socket + " is not a Holdfast agent of this version");
        }
    }

    /**
     * Prefers the control socket, because any local user could use up the connections of the public status socket.
     * Only a read-only command from a user without access to the control socket goes to the status socket.
     */
    private Path socketFor(String command) {
        Path controlSocket = RunDir.controlSocket(runDir);
        return ControlServer.PUBLIC_COMMANDS.contains(command) && !Files.isWritable(controlSocket)
                ? RunDir.statusSocket(runDir)
                : controlSocket;
    }

    private String exchange(Path socket, String request) throws ControlException {
        AtomicBoolean timedOut = new AtomicBoolean();
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            Thread timer = closeOnTimeout(channel, timedOut);
            try {
                channel.connect(UnixDomainSocketAddress.of(socket));
                Channels.newOutputStream(channel).write(request.getBytes(StandardCharsets.UTF_8));
                return readAll(channel);
            } finally {
                timer.interrupt();
            }
        } catch (IOException e) {
            throw new ControlException(describeFailure(socket, e, timedOut.get()));
        } catch (IllegalArgumentException e) {
            throw new ControlException(socket + " is not the path of a socket: " + e.getMessage());
        }
    }

    /** Starts a timer that aborts the exchange, because a blocking channel has no timeout. An interrupt cancels it. */
    private Thread closeOnTimeout(SocketChannel channel, AtomicBoolean timedOut) {
        return Thread.ofVirtual().start(() -> {
            try {
                Thread.sleep(timeout);
                timedOut.set(true);
                channel.close();
            } catch (InterruptedException e) {
                // The exchange finished before the timeout.
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static String readAll(SocketChannel channel) throws IOException {
        byte[] response = Channels.newInputStream(channel).readNBytes(MAX_RESPONSE_BYTES + 1);
        if (response.length > MAX_RESPONSE_BYTES) {
            throw new IOException("the response is too large");
        }
        return new String(response, StandardCharsets.UTF_8);
    }

    private String describeFailure(Path socket, IOException e, boolean timedOut) {
        if (timedOut) {
            return "the agent at " + socket + " did not respond within " + timeout.toSeconds() + " s";
        }
        if (Files.notExists(socket)) {
            return notRunningMessage(runDir, DefaultPaths.CONFIG_FILE, OwnContainer.exists());
        }
        if (e instanceof AccessDeniedException || !Files.isWritable(socket)) {
            return "permission denied; run this command with sudo";
        }
        // An agent removes its sockets when it stops, so a socket that fails was probably left by a crash.
        return "the agent has stopped unexpectedly (" + socket + ": " + e.getMessage() + "). " + START_HINT;
    }

    /** Returns the message, including the next step, for a command that finds no running agent. */
    static String notRunningMessage(Path runDir, Path configuration, boolean inContainer) {
        if (!runDir.equals(RunDir.DEFAULT)) {
            return "no agent is running with --run-dir " + runDir;
        }
        if (inContainer) {
            // The entrypoint starts the agent, and may still be writing its configuration from the environment.
            return "the agent is not running in this container. If the container has just started, try again in a few"
                    + " seconds. Otherwise, check its log: sudo docker logs holdfast";
        }
        return isUnconfigured(configuration)
                ? "Holdfast is not running on this host, and has no"
                        + " configuration yet. To create one, run: sudo holdfast init"
                : "Holdfast is not running on this host. " + START_HINT;
    }

    /** Returns whether the file is missing or has only comments. An unreadable file counts as configured. */
    private static boolean isUnconfigured(Path configuration) {
        try (Stream<String> lines = Files.lines(configuration)) {
            return lines.allMatch(line -> line.isBlank() || line.strip().startsWith("#"));
        } catch (NoSuchFileException e) {
            return true;
        } catch (IOException | UncheckedIOException e) {
            return false;
        }
    }
}
