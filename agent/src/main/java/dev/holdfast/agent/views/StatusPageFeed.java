package dev.holdfast.agent.views;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.http.ServerSentEvents.Feed;
import dev.holdfast.agent.status.ClusterProblems;
import dev.holdfast.swarm.host.StateFolder;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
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

    /** Fields that change constantly and that the page does not need. */
    private static final List<String> COUNTERS = List.of("advertsSent", "advertsReceived");

    private final Source source;
    private List<JsonNode> others = List.of();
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
        Optional<ObjectNode> own();

        /** {@link ClusterStatusCollector#gather}: all agents, this one first; empty if {@link #own} is. May take as long as its deadline. */
        Optional<ObjectNode> all() throws InterruptedException;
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
                List<JsonNode> answers =
                        source.all().map(StatusPageFeed::othersOf).orElse(List.of());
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

    private static List<JsonNode> othersOf(ObjectNode all) {
        return all.path("agents").valueStream().skip(1).toList();
    }

    private void publish(Optional<ObjectNode> own) {
        List<JsonNode> answers;
        boolean isComplete;
        synchronized (this) {
            answers = others;
            isComplete = complete;
        }
        ObjectNode cluster = JsonNodeFactory.instance.objectNode();
        ArrayNode agents = cluster.putArray("agents");
        ObjectNode self = agents.addObject().put("address", "this host").put("self", true);
        if (own.isPresent()) {
            self.set("status", withoutCounters(own.get()));
        } else {
            self.put("error", "its event loop does not answer");
        }
        lastAnswers
                .keySet()
                .retainAll(answers.stream()
                        .map(other -> other.path("address").asText())
                        .toList());
        answers.forEach(agent -> agents.add(withLastAnswer(agents.objectNode().setAll((ObjectNode) agent))));
        cluster.put("complete", isComplete);
        if (isComplete) {
            ClusterProblems.addTo(cluster, Instant.now());
        }
        String checksum = StateFolder.checksum(cluster.toString());
        String json = cluster.put("at", Instant.now().toString()).toString();
        synchronized (this) {
            if (!checksum.equals(latestChecksum)) {
                latestChecksum = checksum;
                latest = new Version(++published, json);
                latestIsComplete = isComplete;
                notifyAll();
            }
        }
    }

    private JsonNode withLastAnswer(ObjectNode agent) {
        String address = agent.path("address").asText();
        if (agent.path("status") instanceof ObjectNode status) {
            lastAnswers.put(address, new LastAnswer(status.path("node").asText(), Instant.now()));
            withoutCounters(status);
            return agent;
        }
        @Nullable LastAnswer last = lastAnswers.get(address);
        return last == null
                ? agent
                : agent.put("node", last.node()).put("answeredAt", last.at().toString());
    }

    private static ObjectNode withoutCounters(ObjectNode status) {
        status.remove("process");
        if (status.path("swarm") instanceof ObjectNode swarm) {
            swarm.remove("observedAt");
        }
        for (JsonNode instance : status.path("instances")) {
            if (instance instanceof ObjectNode object) {
                object.remove(COUNTERS);
            }
        }
        return status;
    }
}
