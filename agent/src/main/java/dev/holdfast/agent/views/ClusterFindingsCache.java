package dev.holdfast.agent.views;

import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.swarm.core.finding.Finding;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The problems between hosts, for the metrics. A scrape must not wait for a host that is down, so it may get the previous scrape's result. */
public final class ClusterFindingsCache implements Supplier<Optional<List<Finding>>> {

    private static final Duration REFRESH_AFTER = Duration.ofSeconds(5);
    private static final Duration MAX_WAIT = Duration.ofMillis(200);

    /** Without a previous result: longer than the time-out for a silent host. */
    private static final Duration FIRST_WAIT = Duration.ofMillis(2500);

    /** Longer than the usual scrape intervals. */
    private static final Duration MAX_AGE = Duration.ofSeconds(150);

    private final Callable<ClusterReport> cluster;
    private volatile @Nullable Result latest;
    private @Nullable Thread refresher;

    private record Result(List<Finding> problems, long atNanos) {}

    /** @param cluster asks all agents for their status, which may take seconds */
    public ClusterFindingsCache(Callable<ClusterReport> cluster) {
        this.cluster = cluster;
    }

    /** {@return the problems; empty if they are not known yet} */
    @Override
    public synchronized Optional<List<Finding>> get() {
        if (youngerThan(REFRESH_AFTER).isEmpty() && (refresher == null || !refresher.isAlive())) {
            refresher = Thread.ofVirtual().name("cluster-problems").start(new FutureTask<>(this::refresh));
            try {
                refresher.join(youngerThan(MAX_AGE).isPresent() ? MAX_WAIT : FIRST_WAIT);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
        return youngerThan(MAX_AGE);
    }

    private Result refresh() throws Exception {
        Result result = new Result(cluster.call().betweenHosts(), System.nanoTime());
        latest = result;
        return result;
    }

    private Optional<List<Finding>> youngerThan(Duration age) {
        return Optional.ofNullable(latest)
                .filter(result -> System.nanoTime() - result.atNanos() < age.toNanos())
                .map(Result::problems);
    }
}
