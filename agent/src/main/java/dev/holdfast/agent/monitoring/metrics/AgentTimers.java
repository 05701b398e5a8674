package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Result;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records the durations of self-healing actions, health checks and Docker API requests in Micrometer {@link Timer}s.
 * Thread-safe.
 *
 * <p>The registry is created only at the first scrape, so that loading Micrometer neither slows the agent's start nor
 * costs memory on hosts that are never scraped. Until then, a limited number of samples is buffered.
 */
public final class AgentTimers {
    /** The limit applies to each series, so that frequent Docker polls cannot crowd out a rare self-healing action. */
    static final int MAX_BUFFERED_SAMPLES = 100;

    private static final String CHECK_DURATION = "holdfast.tracker.check.duration";

    private final Map<Series, List<Duration>> buffered = new HashMap<>();
    private final Map<Series, Timer> timers = new HashMap<>();
    private @Nullable MeterRegistry registry;

    /** Identifies one timer. The tags are alternating keys and values. */
    private record Series(String name, String description, List<String> tags) {
        Timer register(MeterRegistry registry) {
            return Timer.builder(name)
                    .description(description)
                    .tags(tags.toArray(String[]::new))
                    .register(registry);
        }
    }

    /** Records a self-healing action that has ended or was canceled. */
    public void recordAction(Action action, Result result, Duration duration) {
        List<String> tags = List.of("action", action.label(), "result", result.label());
        record(
                new Series(
                        "holdfast.swarm.action.duration",
                        "Duration of recovery and repair actions in seconds, by action and result",
                        tags),
                duration);
    }

    /** Records one run of the health check with the given configured name. */
    public void recordCheck(TrackerKind kind, String name, boolean success, Duration duration) {
        List<String> tags = List.of("kind", kind.label(), "name", name, "result", success ? "success" : "failure");
        record(
                new Series(CHECK_DURATION, "Duration of tracker checks in seconds, by tracker and result", tags),
                duration);
    }

    /** Records a request to Docker. The endpoint becomes a tag, so it must not contain IDs or names. */
    public void recordDockerRequest(String method, String endpoint, ApiReply<?> reply, Duration duration) {
        String result = switch (reply) {
            case ApiReply.Ok<?> _ -> "success";
            case ApiReply.Refused<?> _ -> "error";
            case ApiReply.Failed<?> _, ApiReply.NotSent<?> _ -> "failure";
        };
        List<String> tags = List.of("method", method, "endpoint", endpoint, "result", result);
        record(
                new Series("holdfast.docker.request.duration", "Duration of Docker API requests in seconds", tags),
                duration);
    }

    /** Sends the buffered samples, and all later ones, to the registry. Must be called only once. */
    synchronized void bindTo(MeterRegistry registry) {
        this.registry = registry;
        buffered.forEach((series, samples) -> samples.forEach(sample -> record(series, sample)));
        buffered.clear();
    }

    /** Removes the timers of the health checks that no longer run. Must be called after {@link #bindTo}. */
    synchronized void retainChecks(List<TrackerStatus> running) {
        MeterRegistry target = Objects.requireNonNull(registry);
        for (Timer timer : target.find(CHECK_DURATION).timers()) {
            if (running.stream().noneMatch(tracker -> belongsTo(timer, tracker))) {
                target.remove(timer);
                timers.values().remove(timer);
            }
        }
    }

    private static boolean belongsTo(Timer timer, TrackerStatus tracker) {
        return tracker.name().equals(timer.getId().getTag("name"))
                && tracker.kind().label().equals(timer.getId().getTag("kind"));
    }

    private synchronized void record(Series series, Duration duration) {
        MeterRegistry target = registry;
        if (target != null) {
            timers.computeIfAbsent(series, _ -> series.register(target)).record(duration);
            return;
        }
        List<Duration> samples = buffered.computeIfAbsent(series, _ -> new ArrayList<>());
        if (samples.size() < MAX_BUFFERED_SAMPLES) {
            samples.add(duration);
        }
    }
}
