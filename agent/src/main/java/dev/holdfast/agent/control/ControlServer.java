package dev.holdfast.agent.control;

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
 * Serves two sockets. One accepts all commands, only from the agent's user. The other accepts {@link #PUBLIC_COMMANDS}
 * from all local users. A client sends one line of JSON, {@code {"command":"status"}}, and gets one line back:
 * {@code {"ok":true,"result":…}} or {@code {"ok":false,"error":"…"}}. The server disconnects a client that sends too
 * much, is too slow, or exceeds the connection limit. Other clients are not affected.
 */
public final class ControlServer implements AutoCloseable {
    /** Longest request, in bytes. */
    public static final int MAX_REQUEST = 4096;

    /** The commands whose results are also public over HTTP. */
    static final Set<String> PUBLIC_COMMANDS = Set.of("status", "status-all", "history");

    private static final Logger LOG = LoggerFactory.getLogger(ControlServer.class);

    /** Carries out one command. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Answers a request with a record.
         *
         * @param request its line; {@link #of} reads it
         * @throws ControlException if it can't be done; the message goes to the client
         */
        Object handle(String request) throws ControlException, InterruptedException;

        /** {@return the handler of a command with arguments} */
        static <Q extends Record> Handler of(Class<Q> type, WithArguments<Q> command) {
            return request -> command.handle(ControlCodec.arguments(request, type));
        }
    }

    /** A command whose arguments are a record. */
    @FunctionalInterface
    public interface WithArguments<Q> {
        Object handle(Q arguments) throws ControlException, InterruptedException;
    }

    /** The arguments or the result of a command that has none. */
    public record Empty() {}

    /** Builds the encoded answer to a request. */
    @FunctionalInterface
    private interface Answerer {
        byte[] answer(String request) throws ControlException, InterruptedException;
    }

    private final Map<Path, Listener> listeners = new HashMap<>();
    private final Duration clientTimeout;

    private ControlServer(Duration clientTimeout) {
        this.clientTimeout = clientTimeout;
    }

    /**
     * Opens the sockets in the locked run-dir, replacing any that a killed agent left.
     *
     * @param handlers by command
     * @throws IOException with a message for the operator
     */
    public static ControlServer open(RunDir runDir, Map<String, Handler> handlers) throws IOException {
        return open(runDir, handlers, Duration.ofSeconds(5));
    }

    static ControlServer open(RunDir runDir, Map<String, Handler> handlers, Duration clientTimeout) throws IOException {
        ControlServer control = new ControlServer(clientTimeout);
        Map<String, Answerer> all = new HashMap<>();
        Map<String, Answerer> publicCommands = new HashMap<>();
        handlers.forEach((command, handler) -> {
            all.put(command, request -> ControlCodec.answer(handler.handle(request)));
            if (PUBLIC_COMMANDS.contains(command)) {
                publicCommands.put(command, new CachingAnswerer(handler));
            }
        });
        Path controlSocket = RunDir.socket(runDir.path());
        Path statusSocket = RunDir.statusSocket(runDir.path());
        try {
            control.listeners.put(controlSocket, runDir.listen(controlSocket, client -> control.serve(client, all)));
            control.listeners.put(
                    statusSocket, runDir.listenPublic(statusSocket, client -> control.serve(client, publicCommands)));
        } catch (IOException | IllegalArgumentException e) {
            control.close();
            String reason = e instanceof IOException io ? RunDir.reason(io) : String.valueOf(e.getMessage());
            throw new IOException("the control socket " + controlSocket + " can't be opened: " + reason, e);
        }
        return control;
    }

    /** Caches an answer for one second, so that local users can't overload the agent with requests. */
    private static final class CachingAnswerer implements Answerer {
        private static final long CACHE_NANOS = Duration.ofSeconds(1).toNanos();

        private final Handler handler;
        private byte @Nullable [] latest;
        private long cachedAt;

        CachingAnswerer(Handler handler) {
            this.handler = handler;
        }

        @Override
        public synchronized byte[] answer(String request) throws ControlException, InterruptedException {
            byte[] answer = latest;
            if (answer == null || System.nanoTime() - cachedAt > CACHE_NANOS) {
                answer = ControlCodec.answer(handler.handle(request));
                latest = answer;
                cachedAt = System.nanoTime();
            }
            return answer;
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
                LOG.warn("{} can't be removed: {}", socket, RunDir.reason(e));
            }
        });
    }

    private void serve(Channel client, Map<String, Answerer> commands) {
        // The time limit applies to reading and writing, not to running the command.
        Deadline deadline = new Deadline(client, () -> NetworkLoop.close(client));
        deadline.start(clientTimeout);
        client.pipeline().addLast(new LineBasedFrameDecoder(MAX_REQUEST - 1, true, true));
        client.pipeline().addLast(new SimpleChannelInboundHandler<ByteBuf>() {
            @Override
            protected void channelRead0(ChannelHandlerContext context, ByteBuf line) {
                String request = line.toString(StandardCharsets.UTF_8);
                replyOnce(() -> answer(commands, request));
            }

            @Override
            public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
                replyOnce(() -> ControlCodec.refusal("a request is one line of at most " + MAX_REQUEST + " bytes"));
            }

            // Stops reading. So a client keeps its place until its command ends, and the threads are limited too.
            private void replyOnce(Supplier<byte[]> reply) {
                if (client.config().isAutoRead()) {
                    client.config().setAutoRead(false);
                    deadline.cancel();
                    Thread.startVirtualThread(() -> {
                        try {
                            var _ = client.writeAndFlush(Unpooled.wrappedBuffer(reply.get()))
                                    .addListener(ChannelFutureListener.CLOSE);
                        } finally {
                            client.eventLoop().execute(() -> deadline.start(clientTimeout));
                        }
                    });
                }
            }
        });
    }

    private static byte[] answer(Map<String, Answerer> commands, String line) {
        try {
            String command = ControlCodec.command(line);
            Answerer answerer = commands.get(command);
            if (answerer == null) {
                throw new ControlException("unknown command \"" + command + "\"; this socket accepts: "
                        + String.join(", ", commands.keySet().stream().sorted().toList()));
            }
            return answerer.answer(line);
        } catch (ControlException e) {
            return ControlCodec.refusal(String.valueOf(e.getMessage()));
        } catch (RuntimeException | InterruptedException e) {
            LOG.error("a control command failed", e);
            return ControlCodec.refusal("the agent failed to answer; its log says why");
        }
    }
}
