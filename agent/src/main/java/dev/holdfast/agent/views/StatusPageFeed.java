package dev.holdfast.agent.views;

import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.http.ServerSentEvents.Feed;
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
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The status of all agents for the status page. It is only updated while a client reads it. A silent agent never delays
 * this agent's own status.
 */
public final class StatusPageFeed implements Feed, AutoCloseable {
    /** How often this agent's status is polled. Transitions also trigger an update. */
    private static final Duration OWN_POLL_INTERVAL = Duration.ofSeconds(1);

    /** How long after an answer, or its deadline, the other agents are asked again. */
    private static final Duration OTHERS_POLL_INTERVAL = Duration.ofSeconds(1);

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
    private final Semaphore changes = new Semaphore(0);
    private long published;
    private boolean running;
    private int generation;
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

    public StatusPageFeed(Source source) {
        this.source = source;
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
        changes.release();
    }

    @Override
    public synchronized void close() {
        closed = true;
        changes.release();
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
            int myGeneration = ++generation;
            Thread.ofVirtual().name("cluster-own").start(this::pollOwn);
            Thread.ofVirtual().name("cluster-others").start(() -> pollOthers(myGeneration));
        }
    }

    private void pollOwn() {
        try {
            while (true) {
                changes.drainPermits();
                publish(source.own());
                boolean _ = changes.tryAcquire(OWN_POLL_INTERVAL.toNanos(), TimeUnit.NANOSECONDS);
                synchronized (this) {
                    if (shouldStop()) {
                        running = false;
                        return;
                    }
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void pollOthers(int myGeneration) {
        try {
            while (true) {
                List<Agent> answers = source.others();
                synchronized (this) {
                    if (!running || generation != myGeneration) {
                        return;
                    }
                    others = answers;
                    complete = true;
                }
                changes.release();
                Thread.sleep(OTHERS_POLL_INTERVAL);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private boolean shouldStop() {
        return closed || System.nanoTime() - activeUntil > 0;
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
