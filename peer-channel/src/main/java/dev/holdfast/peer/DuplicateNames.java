package dev.holdfast.peer;

import dev.holdfast.peer.PeerTrustManager.AuthenticatedPeer;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * Finds agents that run under one name at the same time, as they do after a disk was cloned. A certificate identifies
 * one process. A host with two addresses therefore counts once, and after a restart the old process is never heard
 * again. This class is thread-safe.
 */
final class DuplicateNames {
    /** Long enough to give up a dead connection to one of the two, and to connect to the other. */
    private static final Duration MEMORY = Duration.ofSeconds(20);

    private static final int MAX_PROCESSES = 256;

    private final Map<AuthenticatedPeer, Heard> processes = new HashMap<>();

    private record Heard(String name, InetAddress address, long firstNanos, long lastNanos) {
        boolean conflictsWith(Heard other) {
            return name.equals(other.name)
                    && !address.equals(other.address)
                    && lastNanos - other.firstNanos > 0
                    && other.lastNanos - firstNanos > 0;
        }
    }

    /** Records a sign of life of an agent. */
    synchronized void record(AuthenticatedPeer peer, InetAddress address, long nowNanos) {
        Heard before = processes.get(peer);
        if (before != null) {
            processes.put(peer, new Heard(peer.name(), before.address(), before.firstNanos(), nowNanos));
        } else if (processes.size() < MAX_PROCESSES) {
            processes.put(peer, new Heard(peer.name(), address, nowNanos, nowNanos));
        }
    }

    /** Returns the addresses of the agents that share a name, by that name. */
    synchronized Map<String, Set<InetAddress>> find(long nowNanos) {
        processes.values().removeIf(heard -> nowNanos - heard.lastNanos() > MEMORY.toNanos());
        Map<String, Set<InetAddress>> duplicates = new HashMap<>();
        for (Heard heard : processes.values()) {
            if (processes.values().stream().anyMatch(heard::conflictsWith)) {
                duplicates.computeIfAbsent(heard.name(), _ -> new HashSet<>()).add(heard.address());
            }
        }
        return duplicates;
    }
}
