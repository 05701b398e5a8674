package dev.holdfast.agent.views;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.http.HttpApi.Pages;
import dev.holdfast.agent.metrics.AgentMetrics;
import dev.holdfast.agent.text.JsonCodec;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** What the agent answers over HTTP: health, readiness, metrics, and the status as JSON. */
public final class HttpPages implements Pages {
    private static final String TEXT = "text/plain; charset=utf-8";
    private static final String EVENT_LOOP_UNRESPONSIVE = "the event loop does not answer";

    private final StatusViews views;
    private final StatusPageFeed statusFeed;
    private final BooleanSupplier alive;
    private final BooleanSupplier ready;
    private final Supplier<HoldfastConfig> config;
    private @Nullable AgentMetrics meters;

    /** @param ready whether the engine runs what is configured */
    public HttpPages(
            StatusViews views,
            StatusPageFeed statusFeed,
            Supplier<HoldfastConfig> config,
            BooleanSupplier alive,
            BooleanSupplier ready) {
        this.alive = alive;
        this.views = views;
        this.statusFeed = statusFeed;
        this.ready = ready;
        this.config = config;
    }

    /** Made at the first scrape, because many hosts never get one. */
    private synchronized AgentMetrics meters() {
        if (meters == null) {
            meters = new AgentMetrics(
                    views::snapshot,
                    views::betweenHosts,
                    () -> config.get().http().keepalivedMetrics());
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
        return views.own()
                .map(JsonCodec::write)
                .map(HttpPages::json)
                .orElseGet(() -> unavailable(EVENT_LOOP_UNRESPONSIVE));
    }

    @Override
    public Page cluster() {
        try {
            return statusFeed
                    .complete(ClusterStatusCollector.TIMEOUT.multipliedBy(2))
                    .map(version -> json(version.json()))
                    .orElseGet(() -> unavailable("not known yet"));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return unavailable("the agent is leaving");
        }
    }

    private static Page json(String body) {
        return new Page(200, "application/json", body + "\n");
    }

    private static Page unavailable(String why) {
        return new Page(503, "application/json", "{\"error\":\"" + why + "\"}\n");
    }
}
