package dev.holdfast.agent.cluster.peers;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Remembers the latest results of a pure function, and forgets them all when it is full. A calm agent sends the same
 * heartbeat again and again, and converting it costs more than sending it. Thread-safe.
 */
final class RecentResults<K, V> {
    private static final int MAX_ENTRIES = 64;

    private final Map<K, V> results = new ConcurrentHashMap<>();

    Optional<V> find(K key) {
        return Optional.ofNullable(results.get(key));
    }

    V remember(K key, V result) {
        if (results.size() >= MAX_ENTRIES) {
            results.clear();
        }
        results.put(key, result);
        return result;
    }
}
