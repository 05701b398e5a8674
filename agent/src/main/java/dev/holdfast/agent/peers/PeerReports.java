package dev.holdfast.agent.peers;

import dev.holdfast.swarm.api.Peers.Heard;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Keeps the latest report of each agent, and which agents are temporarily away. */
public final class PeerReports {
    /** More agents than any cluster has. Anyone with the secret could invent unlimited names. */
    private static final int MAX_AGENTS = 256;

    private static final Duration MAX_TRANSIT_TIME = Duration.ofSeconds(1);

    /** A host can take several minutes to shut down, mainly because of its Docker engine. */
    static final Duration GOODBYE_VALIDITY = Duration.ofMinutes(5);

    /** An engine is usually back within this time after an upgrade or restart. */
    private static final Duration ENGINE_RESTART_TIME = Duration.ofMinutes(3);

    private final SortedMap<String, Heard> reports = new TreeMap<>();
    private final Map<String, Long> left = new HashMap<>();
    private final Map<String, Long> handedOver = new HashMap<>();
    private final Map<String, Long> engineDownSince = new HashMap<>();

    synchronized void recordReport(AgentReport report) {
        String agent = report.agent();
        // A report that was in transit when the agent announced its shutdown does not mean that it is back.
        left.computeIfPresent(agent, (_, at) -> System.nanoTime() - at < MAX_TRANSIT_TIME.toNanos() ? at : null);
        if (reports.containsKey(agent) || reports.size() < MAX_AGENTS) {
            reports.put(agent, new Heard(report, System.nanoTime()));
            // Behind docker.socket each poll of a stopped engine hangs, and the reports in between have no state.
            if (report.state() == SwarmState.DOCKER_DOWN) {
                long age = TimeUnit.MILLISECONDS.toNanos(
                        Math.clamp(report.stateMillis(), 0, ENGINE_RESTART_TIME.toMillis()));
                engineDownSince.merge(agent, System.nanoTime() - age, (one, other) -> one - other < 0 ? one : other);
            } else if (report.state() != null) {
                engineDownSince.remove(agent);
            }
        }
    }

    /** Drops unexpected agents when the table is full, so that invented names can't keep out real agents. */
    synchronized void makeRoom(Set<String> expected) {
        if (reports.size() >= MAX_AGENTS) {
            reports.keySet().retainAll(expected);
            left.keySet().retainAll(expected);
            handedOver.keySet().retainAll(expected);
            engineDownSince.keySet().retainAll(expected);
        }
    }

    /** Drops everything about an agent that is no member any more. */
    synchronized void forget(String agent) {
        Stream.of(reports, left, handedOver, engineDownSince).forEach(table -> table.remove(agent));
    }

    /** Records that an agent is shutting down, or that it has handed over its address at an operator's request. */
    synchronized void recordGoodbye(String agent, boolean isShutdown) {
        if (reports.containsKey(agent)) {
            (isShutdown ? left : handedOver).put(agent, System.nanoTime());
        }
    }

    /** When each agent announced its shutdown. */
    synchronized Map<String, Long> left() {
        return Map.copyOf(left);
    }

    /** {@link dev.holdfast.swarm.api.Peers#expectedBack}. */
    synchronized Map<String, String> expectedBack(long lostNanos, long nowNanos) {
        Map<String, String> expected = new HashMap<>();
        reports.forEach((agent, last) -> {
            Long down = engineDownSince.get(agent);
            if (isRecent(left.get(agent), lostNanos)) {
                expected.put(agent, "was shut down");
            } else if (isRecent(handedOver.get(agent), lostNanos)) {
                expected.put(agent, "has handed its address over");
            } else if (down != null
                    && nowNanos - down < ENGINE_RESTART_TIME.toNanos()
                    && nowNanos - last.atNanos() <= SwarmSnapshot.MAX_AGE.toNanos()) {
                expected.put(agent, "restarts its engine; the agent waits at most three minutes for that");
            }
        });
        return expected;
    }

    private static boolean isRecent(@Nullable Long at, long lostNanos) {
        return at != null && lostNanos - at <= GOODBYE_VALIDITY.toNanos();
    }

    synchronized List<Heard> all() {
        return List.copyOf(reports.values());
    }
}
