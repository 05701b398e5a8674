package dev.holdfast.agent.api.http;

import dev.holdfast.agent.api.http.HttpApi.Pages;
import dev.holdfast.agent.api.http.ServerSentEvents.Feed;
import dev.holdfast.agent.monitoring.metrics.AgentMetrics;
import dev.holdfast.agent.monitoring.metrics.AgentTimers;
import dev.holdfast.agent.monitoring.problems.Problems;
import dev.holdfast.agent.monitoring.views.ClusterMonitor;
import dev.holdfast.agent.monitoring.views.ClusterStatusCollector;
import dev.holdfast.agent.monitoring.views.StatusService;
import dev.holdfast.agent.runtime.text.JsonCodec;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Implements the agent's read-only HTTP endpoints: liveness, readiness, Prometheus metrics, and the status as
 * JSON.
 */
public final class HttpPages implements Pages {
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String EVENT_LOOP_UNRESPONSIVE = "the event loop is not responding";

    private final StatusService statusService;
    private final ClusterMonitor monitor;
    private final StatusPageFeed statusFeed;
    private final AgentTimers timers;
    private final BooleanSupplier alive;
    private final BooleanSupplier ready;
    private @Nullable AgentMetrics meters;

    /**
     * Creates the endpoints.
     *
     * @param alive whether the VRRP event loop responds
     * @param ready whether the VRRP engine runs the configured instances
     */
    public HttpPages(
            StatusService statusService,
            ClusterMonitor monitor,
            StatusPageFeed statusFeed,
            AgentTimers timers,
            BooleanSupplier alive,
            BooleanSupplier ready) {
        this.alive = alive;
        this.statusService = statusService;
        this.monitor = monitor;
        this.statusFeed = statusFeed;
        this.timers = timers;
        this.ready = ready;
    }

    /** Creates the meters lazily, because many hosts are never scraped. */
    private synchronized AgentMetrics meters() {
        if (meters == null) {
            meters = new AgentMetrics(
                    timers, statusService::snapshot, () -> monitor.latest().map(Problems::forMetrics));
        }
        return meters;
    }

    @Override
    public Page metrics() {
        return new Page(200, "text/plain; version=0.0.4; charset=utf-8", meters().scrape());
    }

    @Override
    public Page health() {
        return alive.getAsBoolean() ? new Page(200, TEXT, "ok\n") : new Page(503, TEXT, EVENT_LOOP_UNRESPONSIVE + "\n");
    }

    @Override
    public Page readiness() {
        return ready.getAsBoolean() ? new Page(200, TEXT, "ready\n") : new Page(503, TEXT, "not ready\n");
    }

    @Override
    public Page status() {
        return statusService
                .localReport()
                .map(JsonCodec::write)
                .map(HttpPages::json)
                .orElseGet(() -> unavailable(EVENT_LOOP_UNRESPONSIVE));
    }

    @Override
    public Page cluster() {
        try {
            // Reuse the latest version that the status page's feed has published, whatever its number. If the feed has
            // been idle, it has no current version, and this call waits while it polls the other hosts.
            return statusFeed
                    .next(Feed.BEFORE_FIRST_VERSION, ClusterStatusCollector.TIMEOUT.multipliedBy(2))
                    .map(version -> json(version.json()))
                    .orElseGet(() -> unavailable("the cluster status is not available yet"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return unavailable("the agent is shutting down");
        }
    }

    private static Page json(String body) {
        return new Page(200, "application/json", body + "\n");
    }

    private static Page unavailable(String error) {
        return new Page(503, "application/json", "{\"error\":\"" + error + "\"}\n");
    }
}
