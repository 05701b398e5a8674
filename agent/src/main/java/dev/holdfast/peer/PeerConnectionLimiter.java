package dev.holdfast.peer;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Limits the incoming connections of a {@link PeerServer}, so that a connection flood cannot lock out real peers.
 *
 * <p>Unauthenticated connections wait in pools of a fixed size, and a full pool evicts a random connection. Each
 * known peer address has its own pool; all other addresses share one. A real agent's first TLS message carries a
 * server name that is derived from the cluster's secret (the "server name hint"). Its connection then moves to a
 * separate, prioritized pool, out of the flood's reach.
 *
 * <p>A handshake costs the server more CPU than the client, so each pool also limits the handshake rate.
 *
 * <p>The limiter's lock guards all pools and slots. Eviction callbacks run outside it.
 */
final class PeerConnectionLimiter {
    private final PeerLimits limits;

    /** Pools are never removed. There are at most two for each peer address, and two shared ones. */
    private final Map<PoolKey, Pool> pools = new HashMap<>();

    private final Map<InetAddress, Integer> authenticatedByAddress = new HashMap<>();

    /** Identifies a pool. The peer address is empty for the pools that all unknown addresses share. */
    private record PoolKey(Optional<InetAddress> peerAddress, boolean prioritized) {}

    /** A group of unauthenticated connections that share a size limit and a handshake rate. */
    private static final class Pool {
        private final List<Slot> slots = new ArrayList<>();
        private long nextHandshakeNanos = System.nanoTime();
    }

    PeerConnectionLimiter(PeerLimits limits) {
        this.limits = limits;
    }

    /**
     * Registers a new, unauthenticated connection.
     *
     * @param isPeerAddress whether the address belongs to a known peer
     * @param evict closes the connection if a newer one displaces it
     */
    Slot admit(InetAddress address, boolean isPeerAddress, Runnable evict) {
        Slot slot = new Slot(address, isPeerAddress ? Optional.of(address) : Optional.empty(), evict);
        slot.moveToPool(/* prioritized= */ false);
        return slot;
    }

    synchronized int connectionCount() {
        return authenticatedCount()
                + pools.values().stream().mapToInt(pool -> pool.slots.size()).sum();
    }

    private int authenticatedCount() {
        return authenticatedByAddress.values().stream()
                .mapToInt(Integer::intValue)
                .sum();
    }

    /** The registration of one connection. It counts towards the limits until it is closed. */
    final class Slot implements AutoCloseable {
        private final InetAddress address;
        private final Optional<InetAddress> peerAddress;
        private final Runnable evict;

        /** The pool in which the connection waits; null once it is authenticated, evicted or closed. */
        private @Nullable Pool pool;

        private boolean authenticated;

        private Slot(InetAddress address, Optional<InetAddress> peerAddress, Runnable evict) {
            this.address = address;
            this.peerAddress = peerAddress;
            this.evict = evict;
        }

        private void moveToPool(boolean prioritized) {
            Slot victim = null;
            synchronized (PeerConnectionLimiter.this) {
                leavePool();
                Pool target = pools.computeIfAbsent(new PoolKey(peerAddress, prioritized), _ -> new Pool());
                if (target.slots.size() >= limits.maxPendingHandshakes()) {
                    victim = target.slots.remove(ThreadLocalRandom.current().nextInt(target.slots.size()));
                    victim.pool = null;
                }
                target.slots.add(this);
                pool = target;
            }
            if (victim != null) {
                victim.evict.run();
            }
        }

        /** Moves the connection to the pool for clients that sent a valid server name hint. */
        void prioritize() {
            if (isInPool()) {
                moveToPool(/* prioritized= */ true);
            }
        }

        private boolean isInPool() {
            synchronized (PeerConnectionLimiter.this) {
                return pool != null;
            }
        }

        /** Takes a permit from the pool's handshake rate limit. Returns false if none is available yet. */
        boolean tryStartHandshake() {
            synchronized (PeerConnectionLimiter.this) {
                long now = System.nanoTime();
                if (pool == null || now - pool.nextHandshakeNanos < 0) {
                    return false;
                }
                pool.nextHandshakeNanos = now + limits.handshakeInterval().toNanos();
                return true;
            }
        }

        /** Marks the connection as authenticated. Returns false if it was evicted or a connection limit is reached. */
        boolean markAuthenticated() {
            synchronized (PeerConnectionLimiter.this) {
                if (pool == null
                        || authenticatedCount() >= limits.maxConnections()
                        || authenticatedByAddress.getOrDefault(address, 0) >= limits.maxConnectionsPerAddress()) {
                    return false;
                }
                leavePool();
                authenticatedByAddress.merge(address, 1, Integer::sum);
                authenticated = true;
                return true;
            }
        }

        private void leavePool() {
            if (pool != null) {
                pool.slots.remove(this);
                pool = null;
            }
        }

        @Override
        public void close() {
            synchronized (PeerConnectionLimiter.this) {
                leavePool();
                if (authenticated) {
                    authenticatedByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
                }
                authenticated = false;
            }
        }
    }
}
