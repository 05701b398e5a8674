package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.core.peer.PeerReply;
import java.util.Map;
import java.util.TreeMap;

/**
 * Counts the requests that this agent has sent to other agents, for the status and metrics. This class is
 * thread-safe.
 */
final class RequestCounts {
    private final Map<String, Map<String, Long>> counts = new TreeMap<>();

    synchronized void increment(String type, PeerReply reply) {
        String result = switch (reply) {
            case PeerReply.NoAnswer _ -> "failure";
            case PeerReply.Refused _ -> "rejected";
            default -> "success";
        };
        counts.computeIfAbsent(type, _ -> new TreeMap<>()).merge(result, 1L, Long::sum);
    }

    /** Returns a copy of the counts, by request type and then by result label. */
    synchronized Map<String, Map<String, Long>> snapshot() {
        Map<String, Map<String, Long>> copy = new TreeMap<>();
        counts.forEach((type, results) -> copy.put(type, Map.copyOf(results)));
        return copy;
    }
}
