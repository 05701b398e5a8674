package dev.holdfast.agent.http;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves {@link Pages} over HTTP, read-only. If the address can't be bound, the agent runs without HTTP and retries.
 * HTTP also closes when the process is almost out of file descriptors, because its clients may hold many and new ones
 * could not be accepted.
 */
public final class HttpApi implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpApi.class);
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String TOO_MANY_FILES = "too many open files in this process (ulimit -n)";

    private final InetSocketAddress listen;
    private final Pages pages;
    private final ServerSentEvents streams;
    private final Duration retryInterval;
    private final BooleanSupplier hasSpareDescriptors;
    private final Thread opener;
    private final PageCache metrics;
    private final PageCache health;
    private final PageCache status;
    private final PageCache cluster;
    private @Nullable HttpServer server;
    private boolean closed;

    /** Starts serving as soon as the address can be bound. */
    public HttpApi(InetSocketAddress listen, Pages pages, ServerSentEvents streams) {
        this(listen, pages, streams, Duration.ofSeconds(5), OpenFileLimit::hasRoom);
    }

    HttpApi(
            InetSocketAddress listen,
            Pages pages,
            ServerSentEvents streams,
            Duration retryInterval,
            BooleanSupplier hasSpareDescriptors) {
        this.listen = listen;
        this.pages = pages;
        this.streams = streams;
        this.retryInterval = retryInterval;
        this.hasSpareDescriptors = hasSpareDescriptors;
        this.metrics = new PageCache(pages::metrics);
        this.health = new PageCache(pages::health);
        this.status = new PageCache(pages::status);
        this.cluster = new PageCache(pages::cluster);
        this.opener = Thread.ofVirtual().name("http-open").start(this::open);
    }

    /** Where it listens, or null while it can't. */
    public synchronized @Nullable InetSocketAddress address() {
        return server == null ? null : server.address();
    }

    /** Stops serving and aborts running requests. */
    @Override
    public void close() {
        opener.interrupt();
        synchronized (this) {
            closed = true;
            stopServing();
        }
    }

    private void open() {
        boolean warned = false;
        boolean serving = false;
        while (true) {
            try {
                if (serving && !hasSpareDescriptors.getAsBoolean()) {
                    stopServing();
                    serving = false;
                    warned = true;
                    LOG.warn("HTTP closes {} and its connections and will try again: {}", text(listen), TOO_MANY_FILES);
                } else if (!serving) {
                    serving = tryOpen();
                    if (!serving) {
                        return;
                    }
                    warned = false;
                    LOG.info("HTTP listens on {}", text(listen));
                }
            } catch (IOException e) {
                if (!warned) {
                    LOG.warn("HTTP can't listen on {}, will try again: {}", text(listen), e.getMessage());
                    warned = true;
                }
            }
            try {
                Thread.sleep(retryInterval);
            } catch (InterruptedException e) {
                return;
            }
        }
    }

    private synchronized void stopServing() {
        if (server != null) {
            server.close();
            server = null;
        }
    }

    private synchronized boolean tryOpen() throws IOException {
        if (closed) {
            return false;
        }
        if (!hasSpareDescriptors.getAsBoolean()) {
            // A server that starts only partly would leak its descriptors.
            throw new IOException(TOO_MANY_FILES);
        }
        server = new HttpServer(listen, this::handle, streams::refused);
        return true;
    }

    private void handle(HttpExchange exchange) throws IOException {
        addSecurityHeaders(exchange);
        String method = exchange.method();
        if (exchange.errorStatus() > 0) {
            send(
                    exchange,
                    new Pages.Page(
                            exchange.errorStatus(),
                            TEXT,
                            "bad request: expected HTTP/1.1 and at most " + HttpServer.MAX_REQUEST + " bytes\n"));
        } else if (!method.equals("GET") && !method.equals("HEAD")) {
            exchange.header("Allow", "GET, HEAD");
            send(exchange, new Pages.Page(405, TEXT, "only GET and HEAD: nothing can be changed here\n"));
        } else if (exchange.path().equals("/api/v1/events") && method.equals("GET")) {
            exchange.header("Content-Type", "text/event-stream");
            streams.serve(exchange);
        } else {
            page(exchange);
        }
    }

    private void page(HttpExchange exchange) throws IOException {
        switch (exchange.path()) {
            case "/metrics" -> send(exchange, metrics.get());
            case "/healthz" -> send(exchange, health.get());
            case "/readyz" -> send(exchange, pages.readiness());
            case "/api/v1/status" -> send(exchange, status.get());
            case "/api/v1/cluster" -> send(exchange, cluster.get());
            case "/api/v1/events" -> send(exchange, new Pages.Page(200, "text/event-stream", ""));
            case "/" -> {
                StatusPage page = StatusPage.get();
                exchange.header("Content-Security-Policy", page.contentSecurityPolicy());
                send(exchange, page.answer());
            }
            default ->
                send(
                        exchange,
                        new Pages.Page(
                                404,
                                TEXT,
                                "not found; the paths are /, /api/v1/status, /api/v1/cluster,"
                                        + " /api/v1/events, /metrics, /healthz and /readyz\n"));
        }
    }

    /** Tells browsers not to cache the response, guess its type, run scripts in it or embed it. */
    private static void addSecurityHeaders(HttpExchange exchange) {
        exchange.header("Cache-Control", "no-store");
        exchange.header("X-Content-Type-Options", "nosniff");
        exchange.header("Referrer-Policy", "no-referrer");
        exchange.header("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
    }

    private static void send(HttpExchange exchange, Pages.Page page) throws IOException {
        send(exchange, new PageCache.Answer(page));
    }

    private static void send(HttpExchange exchange, PageCache.Answer answer) throws IOException {
        exchange.header("Content-Type", answer.contentType());
        exchange.send(answer.status(), answer.body());
    }

    private static String text(InetSocketAddress address) {
        String host = address.getAddress() == null
                ? address.getHostString()
                : address.getAddress().getHostAddress();
        return (host.indexOf(':') >= 0 ? "[" + host + "]" : host) + ":" + address.getPort();
    }

    /** The pages that the server offers. Several virtual threads may call these methods at once. */
    public interface Pages {
        /**
         * An answer.
         *
         * @param status the HTTP status
         * @param contentType of the body
         * @param body may be empty
         */
        record Page(int status, String contentType, String body) {}

        /** {@code /metrics}: Prometheus' text format. */
        Page metrics();

        /** {@code /healthz}: 200 while the event loop answers within a second, 503 otherwise. */
        Page health();

        /** {@code /readyz}: 200 once the engine runs what is configured. */
        Page readiness();

        /** {@code /api/v1/status}: JSON. */
        Page status();

        /** {@code /api/v1/cluster}: JSON, the status of all agents. */
        Page cluster();
    }
}
