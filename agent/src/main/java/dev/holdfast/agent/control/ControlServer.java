package dev.holdfast.agent.control;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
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
    static final Set<String> PUBLIC_COMMANDS = Set.of("status", "status-all");

    /** The maximum number of connections per socket. */
    private static final int MAX_CLIENTS = 16;

    private static final Logger LOG = LoggerFactory.getLogger(ControlServer.class);

    /** Carries out one command. */
    @FunctionalInterface
    public interface Handler {
        /**
         * Answers a request.
         *
         * @param request the whole request
         * @throws ControlException if it can't be done; the message goes to the client
         */
        JsonNode handle(JsonNode request) throws ControlException, InterruptedException;
    }

    /** A socket and the commands that it accepts. */
    private record Endpoint(
            Path socket, ServerSocketChannel server, Map<String, Answerer> commands, Semaphore clients) {
        Endpoint(Path socket, ServerSocketChannel server, Map<String, Answerer> commands) {
            this(socket, server, commands, new Semaphore(MAX_CLIENTS));
        }
    }

    /** Builds the encoded answer to a request. */
    @FunctionalInterface
    private interface Answerer {
        byte[] answer(JsonNode request) throws ControlException, InterruptedException;
    }

    private final List<Endpoint> endpoints = new ArrayList<>();
    private final Duration clientTimeout;

    /** By default, Jackson would cache thousands of field names that clients invent. */
    private static final class Requests {
        // In a class of its own, so that the first advert does not wait for Jackson.
        static final ObjectMapper JSON = new ObjectMapper(JsonFactory.builder()
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                .build());
    }

    private final ScheduledThreadPoolExecutor deadlines = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("control-deadlines").factory());

    private ControlServer(Duration clientTimeout) {
        this.clientTimeout = clientTimeout;
        deadlines.setRemoveOnCancelPolicy(true);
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
            all.put(command, request -> answer(handler.handle(request)));
            if (PUBLIC_COMMANDS.contains(command)) {
                publicCommands.put(command, new CachingAnswerer(handler));
            }
        });
        Path controlSocket = RunDir.socket(runDir.path());
        Path statusSocket = RunDir.statusSocket(runDir.path());
        try {
            control.endpoints.add(new Endpoint(controlSocket, runDir.listen(controlSocket), all));
            control.endpoints.add(new Endpoint(statusSocket, runDir.listenPublic(statusSocket), publicCommands));
        } catch (IOException | IllegalArgumentException e) {
            control.close();
            String reason = e instanceof IOException io ? RunDir.reason(io) : String.valueOf(e.getMessage());
            throw new IOException("the control socket " + controlSocket + " can't be opened: " + reason, e);
        }
        control.endpoints.forEach(endpoint -> Thread.ofVirtual().name("control").start(() -> control.accept(endpoint)));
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
        public synchronized byte[] answer(JsonNode request) throws ControlException, InterruptedException {
            byte[] answer = latest;
            if (answer == null || System.nanoTime() - cachedAt > CACHE_NANOS) {
                answer = ControlServer.answer(handler.handle(request));
                latest = answer;
                cachedAt = System.nanoTime();
            }
            return answer;
        }
    }

    /** Closes and removes the sockets. */
    @Override
    public void close() {
        deadlines.shutdownNow();
        for (Endpoint endpoint : endpoints) {
            try {
                endpoint.server().close();
                Files.deleteIfExists(endpoint.socket());
            } catch (IOException e) {
                LOG.warn("{} can't be removed: {}", endpoint.socket(), RunDir.reason(e));
            }
        }
    }

    private void accept(Endpoint endpoint) {
        while (endpoint.server().isOpen()) {
            try {
                SocketChannel client = endpoint.server().accept();
                if (endpoint.clients().tryAcquire()) {
                    Thread.ofVirtual().name("control-client").start(() -> serve(endpoint, client));
                } else {
                    client.close();
                }
            } catch (ClosedChannelException e) {
                return;
            } catch (IOException e) {
                LOG.warn("the control socket can't accept a connection: {}", e.getMessage());
                try {
                    // Out of descriptors, most likely: without a pause this loop would take a whole core.
                    Thread.sleep(Duration.ofMillis(200));
                } catch (InterruptedException interrupted) {
                    return;
                }
            }
        }
    }

    private void serve(Endpoint endpoint, SocketChannel client) {
        try (client) {
            // The time limit applies to reading and writing, not to running the command.
            String request;
            ScheduledFuture<?> deadline = closeOnTimeout(client);
            try {
                request = readLine(client);
            } finally {
                deadline.cancel(false);
            }
            ByteBuffer answer = ByteBuffer.wrap(answer(endpoint, request));
            deadline = closeOnTimeout(client);
            try {
                while (answer.hasRemaining()) {
                    client.write(answer);
                }
            } finally {
                deadline.cancel(false);
            }
        } catch (IOException e) {
            LOG.debug("a client of the control socket disconnected: {}", e.toString());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (RejectedExecutionException e) {
            LOG.debug("the control socket was closed before an answer");
        } finally {
            endpoint.clients().release();
        }
    }

    private ScheduledFuture<?> closeOnTimeout(SocketChannel client) {
        return deadlines.schedule(() -> closeSlowClient(client), clientTimeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    private static void closeSlowClient(SocketChannel client) {
        try {
            client.close();
        } catch (IOException e) {
            LOG.debug("the connection of a slow client can't be closed: {}", e.toString());
        }
    }

    private static String readLine(SocketChannel client) throws IOException {
        ByteBuffer buffer = ByteBuffer.allocate(MAX_REQUEST);
        while (buffer.hasRemaining()) {
            if (client.read(buffer) < 0) {
                break;
            }
            int end = buffer.position();
            if (end > 0 && buffer.get(end - 1) == '\n') {
                break;
            }
        }
        return new String(buffer.array(), 0, buffer.position(), StandardCharsets.UTF_8);
    }

    private byte[] answer(Endpoint endpoint, String line) throws InterruptedException {
        try {
            if (!line.endsWith("\n")) {
                throw new ControlException("a request is one line of at most " + MAX_REQUEST + " bytes");
            }
            JsonNode request = Requests.JSON.readTree(line);
            String command = request.path("command").asText();
            Answerer answerer = endpoint.commands().get(command);
            if (answerer == null) {
                throw new ControlException("unknown command \"" + command + "\"; this socket accepts: "
                        + String.join(
                                ", ",
                                endpoint.commands().keySet().stream().sorted().toList()));
            }
            return answerer.answer(request);
        } catch (ControlException e) {
            return refusal(String.valueOf(e.getMessage()));
        } catch (JsonProcessingException e) {
            return refusal("the request is not JSON");
        } catch (RuntimeException e) {
            LOG.error("a control command failed", e);
            return refusal("the agent failed to answer; its log says why");
        }
    }

    private static byte[] answer(JsonNode result) {
        return line(JsonNodeFactory.instance.objectNode().put("ok", true).set("result", result));
    }

    private static byte[] refusal(String error) {
        return line(JsonNodeFactory.instance.objectNode().put("ok", false).put("error", error));
    }

    private static byte[] line(JsonNode answer) {
        return (answer + "\n").getBytes(StandardCharsets.UTF_8);
    }
}
