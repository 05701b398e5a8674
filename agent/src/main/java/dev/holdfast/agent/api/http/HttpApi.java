package dev.holdfast.agent.api.http;

import dev.holdfast.agent.monitoring.status.host.HttpRefusal;
import dev.holdfast.agent.monitoring.status.host.HttpServerStatus;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.Runbooks;
import dev.holdfast.config.HoldfastConfig.HttpConfig;
import dev.holdfast.peer.net.Listener;
import dev.holdfast.swarm.core.cluster.Subnet;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import dev.holdfast.vrrp.net.IpAddress;
import io.netty.handler.codec.TooLongFrameException;
import io.netty.handler.codec.http.HttpMethod;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.util.NetUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The agent's read-only HTTP server for the status page, the JSON API, health checks and Prometheus metrics.
 *
 * <p>If the address cannot be bound, the agent runs without HTTP and retries. The server also shuts down
 * temporarily when the process is almost out of file descriptors, to free those that its clients hold.
 *
 * <p>A supervisor thread opens and closes the listening socket, from construction until {@link #close}. Requests are
 * routed on Netty's event loop, which must not block, so {@link PageCache} builds the pages on other threads.
 */
public final class HttpApi implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(HttpApi.class);
    private static final String TOO_MANY_FILES = "too many open files in this process (ulimit -n)";
    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(5);

    private final HttpConfig config;
    private final Map<String, PageCache> pages;
    private final ServerSentEvents streams;
    private final HttpServerStatus status;

    private final Duration retryInterval;
    private final BooleanSupplier hasSpareDescriptors;
    private final Thread supervisor;
    private volatile AllowedHosts allowedHosts = new AllowedHosts(Set.of());
    private volatile List<Subnet> ownSubnets = List.of();
    /** Null while not listening. Written under this object's lock. */
    private volatile @Nullable Listener server;
    /** Keeps the supervisor from reopening the socket after {@link #close}. Guarded by this object's lock. */
    private boolean closed;

    /** Whether the current outage has been logged, so that retries are quiet. Only the supervisor uses it. */
    private boolean outageLogged;

    /** Starts serving as soon as the address can be bound. */
    public HttpApi(HttpConfig config, Pages pages, ServerSentEvents streams, HttpServerStatus status) {
        this(config, pages, streams, status, RETRY_INTERVAL, OpenFileLimit::hasSpareDescriptors);
    }

    HttpApi(
            HttpConfig config,
            Pages pages,
            ServerSentEvents streams,
            HttpServerStatus status,
            Duration retryInterval,
            BooleanSupplier hasSpareDescriptors) {
        this.config = config;
        this.streams = streams;
        this.status = status;
        this.retryInterval = retryInterval;
        this.hasSpareDescriptors = hasSpareDescriptors;
        this.pages = Map.of(
                "/metrics", new PageCache(pages::metrics),
                "/healthz", new PageCache(pages::health),
                "/readyz", new PageCache(pages::readiness),
                "/api/v1/status", new PageCache(pages::status),
                "/api/v1/cluster", new PageCache(pages::cluster));
        this.supervisor = Thread.ofVirtual().name("http-open").start(this::supervise);
    }

    /** Returns the bound address, or empty while the server is not listening. */
    public Optional<InetSocketAddress> address() {
        return Optional.ofNullable(server).map(listener -> (InetSocketAddress) listener.address());
    }

    /** Stops serving and aborts running requests. */
    @Override
    public void close() {
        supervisor.interrupt();
        synchronized (this) {
            closed = true;
            stopServing();
        }
    }

    /** Periodically starts or stops the server as needed, until {@link #close} interrupts the thread. */
    private void supervise() {
        // Load the page now, so that the event loop never reads from disk.
        var _ = StatusPage.get();
        while (true) {
            // Reread the names and addresses each time, because DHCP may assign them after the agent has started.
            allowedHosts = AllowedHosts.ofThisHost(config.allowedHosts());
            ownSubnets = LocalAddresses.ofThisHost().subnets();
            if (server == null) {
                tryStartServing();
            } else if (!hasSpareDescriptors.getAsBoolean()) {
                stopServing();
                status.setFailing(true);
                outageLogged = true;
                LOG.warn("HTTP: closing {} and its connections, and will retry: {}", addressText(), TOO_MANY_FILES);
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

    private synchronized void tryStartServing() {
        if (closed) {
            return;
        }
        try {
            server = listen();
            status.setFailing(false);
            outageLogged = false;
            LOG.info("HTTP: listening on {}", addressText());
        } catch (IOException e) {
            status.setFailing(true);
            if (!outageLogged) {
                LOG.warn("HTTP: cannot listen on {}, and will retry: {}", addressText(), e.getMessage());
                outageLogged = true;
            }
        }
    }

    private String addressText() {
        return NetUtil.toSocketAddressString(config.listen());
    }

    private Listener listen() throws IOException {
        if (!hasSpareDescriptors.getAsBoolean()) {
            // A server that starts only partly would leak its descriptors.
            throw new IOException(TOO_MANY_FILES);
        }
        ClientLimits limits = new ClientLimits(status::recordRefusal);
        // The listener itself accepts any number of clients, because ClientLimits evicts the surplus.
        return new Listener(
                config.listen(), Integer.MAX_VALUE, client -> new HttpExchange(client, limits, this::route).start());
    }

    private void route(HttpRequest request, HttpExchange exchange) {
        Optional<String> path = parsePath(request);
        InetAddress client = exchange.clientAddress();
        if (!new AllowedNetworks(config.allowedNetworks(), ownSubnets, HttpApi::isOnLink).permits(client)) {
            reject(exchange, HttpRefusal.UNKNOWN_NETWORK, " (" + NetUtil.toAddressString(client) + ")");
        } else if (path.isEmpty()) {
            boolean tooLarge = request.decoderResult().cause() instanceof TooLongFrameException;
            exchange.refuse(
                    tooLarge ? 431 : 400,
                    "bad request: expected HTTP/1.1 and at most " + HttpExchange.MAX_REQUEST_BYTES + " bytes");
        } else if (!request.method().equals(HttpMethod.GET) && !request.method().equals(HttpMethod.HEAD)) {
            exchange.setHeader("Allow", "GET, HEAD");
            exchange.refuse(405, "method not allowed: this API is read-only, and accepts only GET and HEAD");
        } else if (!allowedHosts.permits(path.get(), request.headers())) {
            reject(exchange, HttpRefusal.UNKNOWN_HOST, "");
        } else {
            serve(path.get(), request, exchange);
        }
    }

    private void reject(HttpExchange exchange, HttpRefusal refusal, String subject) {
        status.recordRefusal(refusal);
        exchange.refuse(403, refusal.label() + subject + ": " + HostCommands.adapt(refusal.text()));
    }

    private static boolean isOnLink(InetAddress address) {
        return NetworkScan.isOnLink(IpAddress.of(address.getAddress()));
    }

    private void serve(String path, HttpRequest request, HttpExchange exchange) {
        if (pages.containsKey(path)) {
            exchange.send(pages.get(path).get());
        } else if (path.equals("/api/v1/events")) {
            exchange.stream(request, "text/event-stream", () -> streams.serve(exchange));
        } else if (path.equals("/") || path.equals(Runbooks.PATH)) {
            StatusPage html = path.equals("/") ? StatusPage.get() : StatusPage.runbooks();
            exchange.setHeader("Content-Security-Policy", html.contentSecurityPolicy());
            exchange.send(html.response());
        } else {
            exchange.send(
                    PageCache.Response.text(
                            404,
                            "not found; the available paths are /, /runbooks, /api/v1/status, /api/v1/cluster, /api/v1/events, /metrics, /healthz and /readyz"));
        }
    }

    /** Returns the decoded path without its query, or empty if the request is invalid. */
    private static Optional<String> parsePath(HttpRequest request) {
        if (!request.decoderResult().isSuccess() || request.protocolVersion().majorVersion() != 1) {
            return Optional.empty();
        }
        try {
            return Optional.ofNullable(URI.create(request.uri()).getPath());
        } catch (IllegalArgumentException e) {
            return Optional.empty();
        }
    }

    /** The pages that the server offers. Several virtual threads may call these methods at once. */
    public interface Pages {
        /** The status code, content type and body of an HTTP response. */
        record Page(int status, String contentType, String body) {}

        /** {@code /metrics}: Prometheus' text format. */
        Page metrics();

        /** {@code /healthz}: 200 while the event loop answers within a second, 503 otherwise. */
        Page health();

        /** {@code /readyz}: 200 once the VRRP engine has applied the configuration. */
        Page readiness();

        /** {@code /api/v1/status}: JSON. */
        Page status();

        /** {@code /api/v1/cluster}: JSON, the status of all agents. */
        Page cluster();
    }
}
