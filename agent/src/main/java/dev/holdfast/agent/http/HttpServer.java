package dev.holdfast.agent.http;

import java.io.IOException;
import java.io.InputStream;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A minimal HTTP/1.1 server: one request per connection, without a body. It limits the number of connections, the
 * request size, and the time for request and response.
 *
 * <p>At the connection limit, it closes the oldest connection of the network that has the most. So a client that sends
 * and reads promptly is never locked out.
 */
final class HttpServer implements AutoCloseable {
    /** The maximum number of connections. */
    static final int MAX_CLIENTS = 128;

    /** The longest request with its headers, in bytes. */
    static final int MAX_REQUEST = 8 * 1024;

    private static final int BACKLOG = 64;
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration ACCEPT_RETRY_DELAY = Duration.ofMillis(200);
    private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

    /** Answers one request. */
    @FunctionalInterface
    interface Handler {
        /** Throws if the client disconnects. */
        void answer(HttpExchange exchange) throws IOException;
    }

    private final ServerSocket server;
    private final Handler handler;
    private final Consumer<HttpRefusal> refusals;
    private final ResponseMemoryLimit memoryLimit;
    /** Each client and its network, oldest first. */
    private final Map<Socket, InetAddress> clients = new LinkedHashMap<>();

    private final ExecutorService requests = Executors.newVirtualThreadPerTaskExecutor();
    private final ScheduledThreadPoolExecutor deadlines = new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("http-deadlines").factory());

    /**
     * Starts listening.
     *
     * @param handler answers a request; called on virtual threads, from several at once
     * @param refusals called for each refused client
     * @throws IOException if the address can't be bound; nothing stays open then
     */
    HttpServer(InetSocketAddress listen, Handler handler, Consumer<HttpRefusal> refusals) throws IOException {
        this.server = new ServerSocket(listen.getPort(), BACKLOG, listen.getAddress());
        this.handler = handler;
        this.refusals = refusals;
        this.memoryLimit = new ResponseMemoryLimit(refusals);
        deadlines.setRemoveOnCancelPolicy(true);
        requests.execute(this::accept);
    }

    /** Where it listens. */
    InetSocketAddress address() {
        return (InetSocketAddress) server.getLocalSocketAddress();
    }

    /** Stops listening and disconnects all clients. */
    @Override
    public void close() {
        closeQuietly(server);
        synchronized (clients) {
            clients.keySet().forEach(HttpServer::closeQuietly);
        }
        requests.shutdownNow();
        deadlines.shutdownNow();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket client = server.accept();
                Socket evicted = admit(client);
                if (evicted != null) {
                    refusals.accept(HttpRefusal.TOO_MANY_CONNECTIONS);
                    reset(evicted);
                }
                requests.execute(() -> serve(client));
            } catch (RejectedExecutionException e) {
                return;
            } catch (IOException e) {
                // Out of descriptors, most likely: without a pause this loop would take a whole core.
                try {
                    Thread.sleep(ACCEPT_RETRY_DELAY);
                } catch (InterruptedException interrupted) {
                    return;
                }
            }
        }
    }

    /** Adds a client. Returns the client to disconnect if the limit is exceeded, otherwise null. */
    private @Nullable Socket admit(Socket client) {
        synchronized (clients) {
            clients.put(client, network(client.getInetAddress()));
            if (clients.size() <= MAX_CLIENTS) {
                return null;
            }
            Map<InetAddress, Long> counts = clients.values().stream()
                    .collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
            long most = Collections.max(counts.values());
            Socket evicted = clients.entrySet().stream()
                    .filter(each -> counts.getOrDefault(each.getValue(), 0L) == most)
                    .map(Map.Entry::getKey)
                    .findFirst()
                    .orElseThrow();
            clients.remove(evicted);
            return evicted;
        }
    }

    /** Closes with a TCP reset, so that the kernel keeps no state for the connection. */
    private static void reset(Socket client) {
        try {
            client.setSoLinger(true, 0);
        } catch (IOException e) {
            // The socket is already closed.
        }
        closeQuietly(client);
    }

    /** An IPv4 address, or the /64 of an IPv6 address, because one host can use any address in it. */
    private static InetAddress network(InetAddress address) {
        if (!(address instanceof Inet6Address)) {
            return address;
        }
        byte[] bytes = address.getAddress();
        Arrays.fill(bytes, bytes.length / 2, bytes.length, (byte) 0);
        try {
            return InetAddress.getByAddress(bytes);
        } catch (java.net.UnknownHostException e) {
            throw new IllegalStateException("16 bytes are an address", e);
        }
    }

    private void serve(Socket client) {
        try (client) {
            client.setTcpNoDelay(true);
            @Nullable String head;
            Future<?> deadline = closeAfter(client, REQUEST_TIMEOUT);
            try {
                head = readHead(client.getInputStream());
            } finally {
                deadline.cancel(false);
            }
            deadline = closeAfter(client, RESPONSE_TIMEOUT);
            try {
                HttpExchange exchange = new HttpExchange(client, head, memoryLimit);
                handler.answer(exchange);
                exchange.finish();
            } finally {
                deadline.cancel(false);
            }
        } catch (IOException e) {
            LOG.debug("an HTTP client disconnected: {}", e.toString());
        } catch (RejectedExecutionException e) {
            LOG.debug("HTTP was closed before an answer");
        } catch (RuntimeException e) {
            LOG.error("an HTTP request failed", e);
        } finally {
            synchronized (clients) {
                clients.remove(client);
            }
        }
    }

    private Future<?> closeAfter(Socket client, Duration timeout) {
        return deadlines.schedule(() -> closeQuietly(client), timeout.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** The request up to the empty line; null if that does not come within {@link #MAX_REQUEST}. */
    private static @Nullable String readHead(InputStream in) throws IOException {
        byte[] head = new byte[MAX_REQUEST];
        int length = 0;
        while (length < head.length) {
            int read = in.read(head, length, head.length - length);
            if (read < 0) {
                throw new IOException("the request is incomplete");
            }
            int from = Math.max(0, length - 3);
            length += read;
            String tail = new String(head, from, length - from, StandardCharsets.ISO_8859_1);
            if (tail.contains("\r\n\r\n") || tail.contains("\n\n")) {
                return new String(head, 0, length, StandardCharsets.ISO_8859_1);
            }
        }
        return null;
    }

    private static void closeQuietly(AutoCloseable socket) {
        try {
            socket.close();
        } catch (Exception e) {
            LOG.debug("an HTTP socket can't be closed: {}", e.toString());
        }
    }
}
