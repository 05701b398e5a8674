package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * The agent's Prometheus registry, served at {@code /metrics}. Each scrape updates the meters from a single
 * {@link AgentSnapshot}, so that their values are consistent.
 */
public final class AgentMetrics {
    /** Micrometer's meters whose exported names {@code promtool check metrics} rejects. They are not exported. */
    private static final Set<String> MISNAMED_METERS = Set.of("process.cpu.time", "system.cpu.count");

    private final Supplier<Optional<AgentSnapshot>> source;
    private final Supplier<Optional<List<Finding>>> findings;
    private final List<Consumer<Scrape>> updates = new ArrayList<>();
    private final PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);

    /**
     * Creates the registry. All suppliers are called at each scrape.
     *
     * @param source the agent's status, or empty if the agent does not respond, which omits the meters that depend on
     *     it
     * @param findings the problem tracker's latest findings about this host and the cluster, or empty if they are out
     *     of date
     */
    public AgentMetrics(
            AgentTimers timers, Supplier<Optional<AgentSnapshot>> source, Supplier<Optional<List<Finding>>> findings) {
        this.findings = findings;
        this.source = source;
        registry.config().meterFilter(MeterFilter.deny(id -> MISNAMED_METERS.contains(id.getName())));
        new JvmMemoryMetrics().bindTo(registry);
        new JvmThreadMetrics().bindTo(registry);
        new JvmGcMetrics().bindTo(registry);
        new UptimeMetrics().bindTo(registry);
        new ProcessorMetrics().bindTo(registry);
        new FileDescriptorMetrics().bindTo(registry);
        timers.bindTo(registry);
        updates.add(scrape -> scrape.status().map(AgentSnapshot::trackers).ifPresent(timers::retainChecks));
        bind(new HealthMeters(), Optional::of);
        bind(new ProcessMeters(), Scrape::status);
        bind(new VrrpMeters(), Scrape::status);
        bind(new AddressMeters(), Scrape::status);
        bind(new TrackerAndHookMeters(), Scrape::status);
        bind(new HealMeters(), scrape -> scrape.status().flatMap(AgentSnapshot::healing));
        bind(new PeerMeters(), scrape -> scrape.status().map(AgentSnapshot::peers));
    }

    /**
     * Returns all metrics in Prometheus' text format. Uses a platform thread: on a virtual one, the JDK's
     * BufferedWriter starts small and grows with each write. That costs 16 MB of garbage and four collections per
     * scrape.
     *
     * @throws IllegalStateException if the calling thread is interrupted
     */
    public String scrape() {
        FutureTask<String> text = new FutureTask<>(this::updateAndScrape);
        Thread.ofPlatform().daemon().name("scrape").start(text);
        try {
            return text.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("cannot render the metrics: " + e.getCause(), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private synchronized String updateAndScrape() {
        Scrape scrape = new Scrape(findings.get(), source.get());
        updates.forEach(update -> update.accept(scrape));
        return registry.scrape();
    }

    private <S> void bind(SnapshotMeters<S> meters, Function<Scrape, Optional<S>> part) {
        updates.add(scrape -> meters.update(registry, part.apply(scrape)));
    }
}
