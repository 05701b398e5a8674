package dev.holdfast.agent.api.control;

import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.peer.net.Deadline;
import dev.holdfast.peer.net.Listener;
import dev.holdfast.peer.net.NetworkLoop;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LineBasedFrameDecoder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's local API for {@link ControlClient}, on two Unix sockets. The control socket accepts all commands,
 * but only from the agent's user. The status socket accepts the read-only {@link #PUBLIC_COMMANDS} from all
 * users.
 *
 * <p>A client sends one line of JSON, such as {@code {"command":"status"}}, and receives one line:
 * {@code {"ok":true,"result":…}} or {@code {"ok":false,"error":"…"}}. The server disconnects a client that sends
 * too much, is too slow, or exceeds the connection limit.
 */
public final class ControlServer implements AutoCloseable {
    /** The maximum length of a request, including the newline. */
    public static final int MAX_REQUEST_BYTES = 4096;

    /** The commands whose results are also public over HTTP. */
    static final Set<String> PUBLIC_COMMANDS = Set.of("status", "status-text", "status-all", "history");

    private static final Logger LOG = LoggerFactory.getLogger(ControlServer.class);

    /** Executes one command. Each call has its own virtual thread and may block. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Executes the command and returns a result to be serialized as JSON.
         *
         * @param request the raw JSON request; use {@link #of} to have it decoded
         * @throws ControlException if the command fails; the message is sent to the client
         */
        Object handle(String request) throws ControlException, InterruptedException;

        /** Returns a handler that decodes the request as {@code type} and passes it to {@code command}. */
        static <T extends Record> Handler of(Class<T> type, WithArguments<T> command) {
            return request -> command.handle(ControlCodec.decodeArguments(request, type));
        }
    }

    /** A command whose arguments are a record. */
    @FunctionalInterface
    public interface WithArguments<T> {
        Object handle(T arguments) throws ControlException, InterruptedException;
    }

    /** The arguments or the result of a command that has none. */
    public record Empty() {}

    /** Produces the encoded response to a request. */
    @FunctionalInterface
    private interface Responder {
        byte[] respond(String request) throws ControlException, InterruptedException;
    }

    private final Map<Path, Listener> listeners = new HashMap<>();
    private final Duration clientTimeout;

    private ControlServer(Duration clientTimeout) {
        this.clientTimeout = clientTimeout;
    }

    /**
     * Opens the sockets in the locked run directory, replacing any that a killed agent has left behind.
     *
     * @param handlers the handlers by command name
     * @throws IOException with a message for the operator
     */
    public static ControlServer open(RunDir runDir, Map<String, Handler> handlers) throws IOException {
        return open(runDir, handlers, Duration.ofSeconds(5));
    }

    static ControlServer open(RunDir runDir, Map<String, Handler> handlers, Duration clientTimeout) throws IOException {
        ControlServer server = new ControlServer(clientTimeout);
        Map<String, Responder> allCommands = new HashMap<>();
        Map<String, Responder> publicCommands = new HashMap<>();
        handlers.forEach((command, handler) -> {
            allCommands.put(command, request -> ControlCodec.encodeResult(handler.handle(request)));
            if (PUBLIC_COMMANDS.contains(command)) {
                publicCommands.put(command, new CachingResponder(handler));
            }
        });
        Path controlSocket = RunDir.controlSocket(runDir.path());
        Path statusSocket = RunDir.statusSocket(runDir.path());
        try {
            server.listeners.put(
                    controlSocket, runDir.listen(controlSocket, client -> server.serve(client, allCommands)));
            server.listeners.put(
                    statusSocket, runDir.listenPublic(statusSocket, client -> server.serve(client, publicCommands)));
        } catch (IOException | IllegalArgumentException e) {
            server.close();
            String reason = e instanceof IOException io ? RunDir.describeError(io) : String.valueOf(e.getMessage());
            throw new IOException("cannot open the control socket " + controlSocket + ": " + reason, e);
        }
        return server;
    }

    /**
     * Caches a response for one second, so that local users cannot overload the agent with requests. The public
     * commands have no arguments, so one response fits every request.
     */
    private static final class CachingResponder implements Responder {
        private static final long CACHE_NANOS = Duration.ofSeconds(1).toNanos();

        private final Handler handler;
        private byte @Nullable [] cached;
        private long cachedAt;

        CachingResponder(Handler handler) {
            this.handler = handler;
        }

        @Override
        public synchronized byte[] respond(String request) throws ControlException, InterruptedException {
            byte[] response = cached;
            if (response == null || System.nanoTime() - cachedAt > CACHE_NANOS) {
                response = ControlCodec.encodeResult(handler.handle(request));
                cached = response;
                cachedAt = System.nanoTime();
            }
            return response;
        }
    }

    /** Closes and removes the sockets. */
    @Override
    public void close() {
        listeners.forEach((socket, listener) -> {
            listener.close();
            try {
                Files.deleteIfExists(socket);
            } catch (IOException e) {
                LOG.warn("Cannot remove {}: {}", socket, RunDir.describeError(e));
            }
        });
    }

    private void serve(Channel client, Map<String, Responder> commands) {
        Deadline deadline = new Deadline(client, () -> NetworkLoop.close(client));
        deadline.start(clientTimeout);
        client.pipeline()
                .addLast(new LineBasedFrameDecoder(
                        MAX_REQUEST_BYTES - 1, /* stripDelimiter= */ true, /* failFast= */ true));
        client.pipeline().addLast(new Connection(client, deadline, commands));
    }

    /**
     * Reads one request on the event loop, runs the command on a virtual thread, writes the response and disconnects.
     * The deadline applies to reading and to writing, but not to the command, which may take minutes.
     */
    private final class Connection extends SimpleChannelInboundHandler<ByteBuf> {
        private final Channel client;
        private final Deadline deadline;
        private final Map<String, Responder> commands;

        Connection(Channel client, Deadline deadline, Map<String, Responder> commands) {
            this.client = client;
            this.deadline = deadline;
            this.commands = commands;
        }

        @Override
        protected void channelRead0(ChannelHandlerContext context, ByteBuf line) {
            String request = line.toString(StandardCharsets.UTF_8);
            replyOnce(() -> respond(commands, request));
        }

        /** Handles an oversized request. After an I/O error, which also arrives here, the reply is simply lost. */
        @Override
        public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
            replyOnce(() -> ControlCodec.encodeError(
                    "a request must be a single line of at most " + MAX_REQUEST_BYTES + " bytes"));
        }

        private void replyOnce(Supplier<byte[]> reply) {
            boolean alreadyReplying = !client.config().isAutoRead();
            if (alreadyReplying) {
                return;
            }
            // Because reading stops here, a disconnect goes unnoticed, and the client counts toward the connection
            // limit until its command ends. This prevents clients from starting unlimited threads by reconnecting.
            client.config().setAutoRead(false);
            deadline.cancel();
            Thread.startVirtualThread(() -> {
                try {
                    var _ = client.writeAndFlush(Unpooled.wrappedBuffer(reply.get()))
                            .addListener(ChannelFutureListener.CLOSE);
                } finally {
                    // The command has ended, so limit the time that the client may take to read the response.
                    client.eventLoop().execute(() -> deadline.start(clientTimeout));
                }
            });
        }
    }

    private static byte[] respond(Map<String, Responder> commands, String line) {
        try {
            String command = ControlCodec.decodeCommand(line);
            Responder responder = commands.get(command);
            if (responder == null) {
                throw new ControlException("unknown command \"" + command + "\"; this socket accepts: "
                        + String.join(", ", commands.keySet().stream().sorted().toList()));
            }
            return responder.respond(line);
        } catch (ControlException e) {
            return ControlCodec.encodeError(String.valueOf(e.getMessage()));
        } catch (RuntimeException | InterruptedException e) {
            LOG.error("A control command failed", e);
            return ControlCodec.encodeError(
                    "internal error in the agent. For details, run: sudo journalctl -u holdfast");
        }
    }
}
