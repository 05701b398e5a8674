package dev.holdfast.agent.views;

import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.http.ServerSentEvents.Feed;
import dev.holdfast.agent.schedule.Scheduler;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.ClusterReport.Agent;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.ReportCodec;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of all agents for the status page. It is only updated while a client reads it. A silent agent never delays
 * this agent's own status.
 */
public final class StatusPageFeed implements Feed, AutoCloseable {
    /** How often the status is read. Transitions also trigger an update. */
    private static final Duration INTERVAL = Duration.ofSeconds(1);

    /** Updates continue for this long after the last request. */
    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(15);

    private final Source source;
    private List<Agent> others = List.of();
    private final Map<String, LastAnswer> lastAnswers = new HashMap<>();
    private boolean complete;
    private @Nullable Version latest;
    private boolean latestIsComplete;

    /** The checksum of the latest version, without its timestamp. */
    private String latestChecksum = "";

    private long activeUntil;
    private final Scheduler.Job ownJob;
    private final Scheduler.Job othersJob;
    private long published;
    private boolean running;
    private boolean closed;

    /** Where the agents' status comes from. */
    public interface Source {
        /** This agent's status; empty if its event loop does not answer. */
        Optional<HostReport> own();

        /** The other agents' answers. May take {@link ClusterStatusCollector#TIMEOUT}. */
        List<Agent> others() throws InterruptedException;

        /** The events of all hosts, oldest first. */
        List<Event> history();
    }

    /** The name and time of an agent's last answer. */
    private record LastAnswer(String node, Instant at) {}

    public StatusPageFeed(Source source, Scheduler scheduler) {
        this.source = source;
        ownJob = scheduler.every("page-own", this::pause, this::readOwn);
        othersJob = scheduler.every("page-others", this::pause, this::readOthers);
    }

    @Override
    public synchronized Optional<Version> next(long afterVersion, Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        activeUntil = System.nanoTime() + timeout.plus(IDLE_TIMEOUT).toNanos();
        start();
        while (latest == null || latest.number() <= afterVersion) {
            long left = end - System.nanoTime();
            if (left <= 0 || closed) {
                return Optional.empty();
            }
            wait(left / 1_000_000 + 1);
        }
        return Optional.of(latest);
    }

    /** Waits for a version that has the other agents' answers. Returns the latest version after the timeout. */
    public synchronized Optional<Version> complete(Duration timeout) throws InterruptedException {
        long end = System.nanoTime() + timeout.toNanos();
        Optional<Version> version = next(0, timeout);
        while (version.isPresent() && !latestIsComplete) {
            Duration left = Duration.ofNanos(end - System.nanoTime());
            if (!left.isPositive()) {
                break;
            }
            Optional<Version> later = next(version.get().number(), left);
            version = later.isPresent() ? later : version;
        }
        return version;
    }

    /** Triggers an update for all clients. Never blocks; may be called on the event loop. */
    public void changed() {
        ownJob.wake();
    }

    @Override
    public synchronized void close() {
        closed = true;
        notifyAll();
    }

    private void start() {
        if (!running && !closed) {
            running = true;
            latest = null;
            latestChecksum = "";
            latestIsComplete = false;
            complete = false;
            others = List.of();
            ownJob.wake();
            othersJob.wake();
        }
    }

    private void readOwn() {
        if (isWatched()) {
            publish(source.own());
        }
    }

    private void readOthers() throws InterruptedException {
        if (isWatched()) {
            List<Agent> answers = source.others();
            synchronized (this) {
                others = answers;
                complete = true;
            }
            ownJob.wake();
        }
    }

    private Duration pause() {
        return isWatched() ? INTERVAL : Scheduler.UNTIL_WOKEN;
    }

    private synchronized boolean isWatched() {
        running = running && !closed && System.nanoTime() - activeUntil <= 0;
        return running;
    }

    private void publish(Optional<HostReport> own) {
        List<Agent> answers;
        boolean isComplete;
        synchronized (this) {
            answers = others;
            isComplete = complete;
        }
        lastAnswers.keySet().retainAll(answers.stream().map(Agent::address).toList());
        List<Agent> agents = Stream.concat(
                        Stream.of(Agent.here(own.orElse(null))),
                        answers.stream().map(this::withLastAnswer))
                .toList();
        ReportCodec.ForPage page = ReportCodec.forPage(
                isComplete
                        ? ClusterReport.of(agents, Instant.now())
                        : new ClusterReport(
                                agents,
                                own.map(HostReport::problems).orElse(List.of()),
                                List.of(),
                                false,
                                Instant.now()),
                source.history());
        synchronized (this) {
            if (!page.checksum().equals(latestChecksum)) {
                latestChecksum = page.checksum();
                latest = new Version(++published, page.json());
                latestIsComplete = isComplete;
                notifyAll();
            }
        }
    }

    private Agent withLastAnswer(Agent agent) {
        if (agent.status() != null) {
            lastAnswers.put(agent.address(), new LastAnswer(agent.name(), Instant.now()));
            return agent;
        }
        LastAnswer last = lastAnswers.get(agent.address());
        return last == null
                ? agent
                : Agent.silent(agent.address(), last.node(), agent.error(), agent.silence(), last.at());
    }
}
