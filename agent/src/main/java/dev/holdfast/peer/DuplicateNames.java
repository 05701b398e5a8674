package dev.holdfast.peer;

import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Detects agents that run under the same name at the same time, as happens after a disk is cloned. Agents are told
 * apart by their certificates, which are unique to a process. A host with two addresses therefore counts once. A
 * restart is not reported either, because the old and the new process are never active at the same time. This class is
 * thread-safe.
 */
final class DuplicateNames {
    /**
     * How long a silent process is remembered. This is long enough for a connection to one of two duplicates to time
     * out, and for a connection to the other to be established.
     */
    private static final Duration RETENTION = Duration.ofSeconds(20);

    private static final int MAX_PROCESSES = 256;

    private final Map<AuthenticatedPeer, Activity> processes = new HashMap<>();

    private record Activity(String name, InetAddress address, long firstNanos, long lastNanos) {
        boolean conflictsWith(Activity other) {
            return name.equals(other.name)
                    && !address.equals(other.address)
                    && lastNanos - other.firstNanos > 0
                    && other.lastNanos - firstNanos > 0;
        }
    }

    /** Records that an agent has just sent a message. */
    synchronized void record(AuthenticatedPeer peer, InetAddress address, long nowNanos) {
        Activity before = processes.get(peer);
        if (before != null) {
            processes.put(peer, new Activity(peer.name(), before.address(), before.firstNanos(), nowNanos));
        } else if (processes.size() < MAX_PROCESSES) {
            processes.put(peer, new Activity(peer.name(), address, nowNanos, nowNanos));
        }
    }

    /** Returns each duplicate name, with the addresses of the agents that use it. */
    synchronized Map<String, Set<InetAddress>> find(long nowNanos) {
        processes.values().removeIf(activity -> nowNanos - activity.lastNanos() > RETENTION.toNanos());
        Map<String, Set<InetAddress>> duplicates = new HashMap<>();
        for (Activity activity : processes.values()) {
            if (processes.values().stream().anyMatch(activity::conflictsWith)) {
                duplicates
                        .computeIfAbsent(activity.name(), _ -> new HashSet<>())
                        .add(activity.address());
            }
        }
        return duplicates;
    }
}
