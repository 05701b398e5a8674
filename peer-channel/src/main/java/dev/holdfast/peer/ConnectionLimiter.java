package dev.holdfast.peer;

import java.net.InetAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Counts who is connected. Whoever has not proven itself has a place in a room: one for each address where a peer is expected, and one for all
 * others; each has a second room behind it for those that know the {@linkplain Authority#knock knock}. In a full room one of those that are
 * there goes, by lot. So whoever takes all places, and takes them again, keeps no peer out: that one is in the first room for a moment only.
 *
 * <p>A handshake costs the processor more than whoever asks for it, so that in each room they have their turn one after the other.
 */
final class ConnectionLimiter {
    private final PeerLimits limits;

    /** As many as there ever were expected addresses: two for each. */
    private final Map<Door, Room> rooms = new HashMap<>();

    private final Map<InetAddress, Integer> provenByAddress = new HashMap<>();

    /** @param expected at this address; null for the room of all others */
    private record Door(@Nullable InetAddress expected, boolean knocked) {}

    private static final class Room {
        private final List<Place> places = new ArrayList<>();
        private long nextTurnNanos = System.nanoTime();
    }

    ConnectionLimiter(PeerLimits limits) {
        this.limits = limits;
    }

    /**
     * {@return a place for who has not proven itself}
     *
     * @param expected whether a peer is expected at the address
     * @param turnOut ends the connection, if it has to make room for another
     */
    Place enter(InetAddress address, boolean expected, Runnable turnOut) {
        Place place = new Place(address, expected ? address : null, turnOut);
        place.go(false);
        return place;
    }

    /** {@return how many there are} */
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
            synchronized (ConnectionLimiter.this) {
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

        /** It seems to be a peer. */
        void knock() {
            if (isThere()) {
                go(true);
            }
        }

        private boolean isThere() {
            synchronized (ConnectionLimiter.this) {
                return room != null;
            }
        }

        /** Waits until TLS may compute for it. */
        void awaitTurn() throws RefusedException, InterruptedException {
            while (!takeTurn()) {
                Thread.sleep(limits.handshakeInterval());
            }
        }

        private boolean takeTurn() throws RefusedException {
            synchronized (ConnectionLimiter.this) {
                if (room == null) {
                    throw new RefusedException(PeerRefusal.CUT_OFF, "it had to make room for another");
                }
                long now = System.nanoTime();
                if (now - room.nextTurnNanos < 0) {
                    return false;
                }
                room.nextTurnNanos = now + limits.handshakeInterval().toNanos();
                return true;
            }
        }

        /** {@return whether there is a peer's place for it, which it then has} */
        boolean prove() {
            synchronized (ConnectionLimiter.this) {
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
            synchronized (ConnectionLimiter.this) {
                leaveRoom();
                if (proven) {
                    provenByAddress.computeIfPresent(address, (_, count) -> count == 1 ? null : count - 1);
                }
                proven = false;
            }
        }
    }
}
