package dev.holdfast.peer;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Limits connections. Unauthenticated ones wait in a pool ({@code Room}): one for each expected peer address, and one
 * for all other addresses. A connection that sends the {@linkplain CertificateAuthority#knock knock} moves on to a second pool. A
 * full pool drops a random connection. So a flood does not lock out a peer, which leaves the first pool quickly.
 *
 * <p>A handshake costs the server more CPU than the client, so each pool also limits the handshake rate.
 */
final class PeerConnectionLimiter {
    private final PeerLimits limits;

    /** Two for each address that was ever expected. */
    private final Map<Door, Room> rooms = new HashMap<>();

    private final Map<InetAddress, Integer> provenByAddress = new HashMap<>();

    /** @param expected the peer address; null for all other addresses */
    private record Door(@Nullable InetAddress expected, boolean knocked) {}

    private static final class Room {
        private final List<Place> places = new ArrayList<>();
        private long nextTurnNanos = System.nanoTime();
    }

    PeerConnectionLimiter(PeerLimits limits) {
        this.limits = limits;
    }

    /**
     * {@return a place for an unauthenticated connection}
     *
     * @param expected whether a peer is expected at the address
     * @param turnOut ends the connection, if it has to make room for another
     */
    Place enter(InetAddress address, boolean expected, Runnable turnOut) {
        Place place = new Place(address, expected ? address : null, turnOut);
        place.go(false);
        return place;
    }

    synchronized int connections() {
        return proven()
                + rooms.values().stream().mapToInt(room -> room.places.size()).sum();
    }

    private int proven() {
        return provenByAddress.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** A connection that counts until it is closed. */
    final class Place implements AutoCloseable {
        private final InetAddress address;
        private final @Nullable InetAddress expected;
        private final Runnable turnOut;
        private @Nullable Room room;
        private boolean proven;

        private Place(InetAddress address, @Nullable InetAddress expected, Runnable turnOut) {
            this.address = address;
            this.expected = expected;
            this.turnOut = turnOut;
        }

        private void go(boolean knocked) {
            @Nullable Place victim = null;
            synchronized (PeerConnectionLimiter.this) {
                leaveRoom();
                Room next = rooms.computeIfAbsent(new Door(expected, knocked), _ -> new Room());
                if (next.places.size() >= limits.handshakes()) {
                    victim = next.places.remove(ThreadLocalRandom.current().nextInt(next.places.size()));
                    victim.room = null;
                }
                next.places.add(this);
                room = next;
            }
            if (victim != null) {
                victim.turnOut.run();
            }
        }

        /** Moves the connection to the pool for likely peers. */
        void knock() {
            if (isThere()) {
                go(true);
            }
        }

        private boolean isThere() {
            synchronized (PeerConnectionLimiter.this) {
                return room != null;
            }
        }

        /** Waits until the rate limit allows a handshake. */
        void awaitTurn() throws RefusedException, InterruptedException {
            while (!takeTurn()) {
                Thread.sleep(limits.handshakeInterval());
            }
        }

        private boolean takeTurn() throws RefusedException {
            synchronized (PeerConnectionLimiter.this) {
                if (room == null) {
                    throw new RefusedException(PeerRefusal.CUT_OFF, "dropped for a newer connection");
                }
                long now = System.nanoTime();
                if (now - room.nextTurnNanos < 0) {
                    return false;
                }
                room.nextTurnNanos = now + limits.handshakeInterval().toNanos();
                return true;
            }
        }

        /** Marks the connection as authenticated; {@return false if it was dropped or a limit is reached} */
        boolean prove() {
            synchronized (PeerConnectionLimiter.this) {
                if (room == null
                        || proven() >= limits.connections()
                        || provenByAddress.getOrDefault(address, 0) >= limits.connectionsPerAddress()) {
                    return false;
                }
                leaveRoom();
                provenByAddress.merge(address, 1, Integer::sum);
                proven = true;
                return true;
            }
        }

        private void leaveRoom() {
            if (room != null) {
                room.places.remove(this);
                room = null;
            }
        }

        @Override
        public void close() {
            synchronized (PeerConnectionLimiter.this) {
                leaveRoom();
                if (proven) {
                    provenByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
                }
                proven = false;
            }
        }
    }
}
