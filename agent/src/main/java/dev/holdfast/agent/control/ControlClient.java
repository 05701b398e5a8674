package dev.holdfast.agent.control;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.ByteBuffer;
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

/** Sends commands to the agent that uses a given run-dir. */
public final class ControlClient {
    /** How a person starts the agent here. The container images set the variable. */
    public static final String START_COMMAND =
            System.getenv("HOLDFAST_CONTAINER") == null ? "sudo systemctl start holdfast" : "docker compose up -d";

    private static final int MAX_ANSWER = 16 << 20;
    private static final Path CONFIGURATION = Path.of("/etc/holdfast/holdfast.conf");
    private static final String START_HINT = "Start it: " + START_COMMAND;

    private final Path runDir;
    private final Duration timeout;

    /** A client of the agent with this run-dir; it waits five seconds for an answer. */
    public ControlClient(Path runDir) {
        this(runDir, Duration.ofSeconds(5));
    }

    /**
     * A client for commands that take longer.
     *
     * @param timeout how long to wait for an answer
     */
    public ControlClient(Path runDir, Duration timeout) {
        this.runDir = runDir;
        this.timeout = timeout;
    }

    /**
     * Sends a command and waits for its result.
     *
     * @throws ControlException if no agent answers, or it can't do what was asked
     */
    public <R> R ask(String command, Class<R> result) throws ControlException {
        return ask(command, new ControlServer.Empty(), result);
    }

    /** The same for a command with arguments. */
    public <R> R ask(String command, Record arguments, Class<R> result) throws ControlException {
        Path socket = socketFor(command);
        try {
            return ControlCodec.result(exchange(socket, ControlCodec.request(command, arguments)), result);
        } catch (IOException e) {
            throw new ControlException("the program at " + socket + " is not a Holdfast agent of this version");
        }
    }

    /** Prefers the control socket if this user may use it, because other users can't overload that one. */
    private Path socketFor(String command) {
        Path controlSocket = RunDir.socket(runDir);
        return ControlServer.PUBLIC_COMMANDS.contains(command) && !Files.isWritable(controlSocket)
                ? RunDir.statusSocket(runDir)
                : controlSocket;
    }

    private String exchange(Path socket, String request) throws ControlException {
        AtomicBoolean timedOut = new AtomicBoolean();
        try (SocketChannel channel = SocketChannel.open(StandardProtocolFamily.UNIX)) {
            Thread deadline = closeOnTimeout(channel, timedOut);
            try {
                channel.connect(UnixDomainSocketAddress.of(socket));
                ByteBuffer out = ByteBuffer.wrap(request.getBytes(StandardCharsets.UTF_8));
                while (out.hasRemaining()) {
                    channel.write(out);
                }
                return readAll(channel);
            } finally {
                deadline.interrupt();
            }
        } catch (IOException e) {
            throw new ControlException(explain(socket, e, timedOut.get()));
        } catch (IllegalArgumentException e) {
            throw new ControlException(socket + " is not the path of a socket: " + e.getMessage());
        }
    }

    private Thread closeOnTimeout(SocketChannel channel, AtomicBoolean timedOut) {
        return Thread.ofVirtual().start(() -> {
            try {
                Thread.sleep(timeout);
                timedOut.set(true);
                channel.close();
            } catch (InterruptedException e) {
                // Answered in time.
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static String readAll(SocketChannel channel) throws IOException {
        byte[] answer = Channels.newInputStream(channel).readNBytes(MAX_ANSWER + 1);
        if (answer.length > MAX_ANSWER) {
            throw new IOException("the answer is too long");
        }
        return new String(answer, StandardCharsets.UTF_8);
    }

    private String explain(Path socket, IOException e, boolean timedOut) {
        if (timedOut) {
            return "the agent at " + socket + " did not answer within " + timeout.toSeconds() + " s";
        }
        if (Files.notExists(socket)) {
            return notRunning(runDir, CONFIGURATION);
        }
        if (e instanceof AccessDeniedException || !Files.isWritable(socket)) {
            return "only the agent's user may do this. Try it with sudo";
        }
        return "the agent has stopped unexpectedly (" + socket + ": " + e.getMessage() + "). " + START_HINT;
    }

    /** The message for a command that finds no running agent, with the next step. */
    static String notRunning(Path runDir, Path configuration) {
        if (!runDir.equals(RunDir.DEFAULT)) {
            return "no agent runs with --run-dir " + runDir;
        }
        return isEmpty(configuration)
                ? "Holdfast is not running on this host, and has no configuration yet. Write one: sudo holdfast init"
                : "Holdfast is not running on this host. " + START_HINT;
    }

    /** Whether the file is missing or has only comments. An unreadable file does not count as empty. */
    private static boolean isEmpty(Path configuration) {
        try (Stream<String> lines = Files.lines(configuration)) {
            return lines.allMatch(line -> line.isBlank() || line.strip().startsWith("#"));
        } catch (NoSuchFileException e) {
            return true;
        } catch (IOException | UncheckedIOException e) {
            return false;
        }
    }
}
