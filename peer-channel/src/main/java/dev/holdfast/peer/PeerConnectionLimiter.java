package dev.holdfast.peer;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Limits connections. Unauthenticated ones wait in a pool: one for each expected peer address, and one
 * for all other addresses. A connection that sends the {@linkplain CertificateAuthority#knock knock} moves on to a second pool. A
 * full pool drops a random connection. So a flood does not lock out a peer, which leaves the first pool quickly.
 *
 * <p>A handshake costs the server more CPU than the client, so each pool also limits the handshake rate.
 */
final class PeerConnectionLimiter {
    private final PeerLimits limits;

    /** Two for each address that was ever expected. */
    private final Map<PoolKey, Pool> pools = new HashMap<>();

    private final Map<InetAddress, Integer> authenticatedByAddress = new HashMap<>();

    /** @param expected the peer address; null for all other addresses */
    private record PoolKey(@Nullable InetAddress expected, boolean knocked) {}

    private static final class Pool {
        private final List<Slot> slots = new ArrayList<>();
        private long nextTurnNanos = System.nanoTime();
    }

    PeerConnectionLimiter(PeerLimits limits) {
        this.limits = limits;
    }

    /**
     * {@return a slot for an unauthenticated connection}
     *
     * @param expected whether a peer is expected at the address
     * @param evict ends the connection, if it has to make room for another
     */
    Slot enter(InetAddress address, boolean expected, Runnable evict) {
        Slot slot = new Slot(address, expected ? address : null, evict);
        slot.moveToPool(false);
        return slot;
    }

    synchronized int connections() {
        return authenticatedCount()
                + pools.values().stream().mapToInt(pool -> pool.slots.size()).sum();
    }

    private int authenticatedCount() {
        return authenticatedByAddress.values().stream()
                .mapToInt(Integer::intValue)
                .sum();
    }

    /** A connection that counts until it is closed. */
    final class Slot implements AutoCloseable {
        private final InetAddress address;
        private final @Nullable InetAddress expected;
        private final Runnable evict;
        private @Nullable Pool pool;
        private boolean authenticated;

        private Slot(InetAddress address, @Nullable InetAddress expected, Runnable evict) {
            this.address = address;
            this.expected = expected;
            this.evict = evict;
        }

        private void moveToPool(boolean knocked) {
            @Nullable Slot victim = null;
            synchronized (PeerConnectionLimiter.this) {
                leavePool();
                Pool next = pools.computeIfAbsent(new PoolKey(expected, knocked), _ -> new Pool());
                if (next.slots.size() >= limits.handshakes()) {
                    victim = next.slots.remove(ThreadLocalRandom.current().nextInt(next.slots.size()));
                    victim.pool = null;
                }
                next.slots.add(this);
                pool = next;
            }
            if (victim != null) {
                victim.evict.run();
            }
        }

        /** Moves the connection to the pool for likely peers. */
        void knock() {
            if (isInPool()) {
                moveToPool(true);
            }
        }

        private boolean isInPool() {
            synchronized (PeerConnectionLimiter.this) {
                return pool != null;
            }
        }

        /** {@return whether the rate limit allows a handshake now} */
        boolean takeTurn() {
            synchronized (PeerConnectionLimiter.this) {
                long now = System.nanoTime();
                if (pool == null || now - pool.nextTurnNanos < 0) {
                    return false;
                }
                pool.nextTurnNanos = now + limits.handshakeInterval().toNanos();
                return true;
            }
        }

        /** Marks the connection as authenticated; {@return false if it was dropped or a limit is reached} */
        boolean markAuthenticated() {
            synchronized (PeerConnectionLimiter.this) {
                if (pool == null
                        || authenticatedCount() >= limits.connections()
                        || authenticatedByAddress.getOrDefault(address, 0) >= limits.connectionsPerAddress()) {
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
