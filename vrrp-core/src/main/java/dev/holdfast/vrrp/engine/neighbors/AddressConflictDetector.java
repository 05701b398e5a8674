package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.loop.EventTime;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Decides when another host's claims to a MASTER's VIPs amount to a conflict (RFC 5227 section 2.4). A single claim
 * proves nothing, because two hosts briefly claim a VIP during a failover. A conflict begins when the claims last
 * longer than an election, and ends after three unanswered probes. All times are in nanoseconds.
 */
final class AddressConflictDetector {
    /** The interval between probes. */
    static final long PROBE_NANOS = 3_000_000_000L;

    /** How long the other host must be silent for a conflict to end. */
    static final long QUIET_NANOS = 3 * PROBE_NANOS + PROBE_NANOS / 2;

    /** How long the answer to a probe may take, including the probe's wait in the rate limiter. */
    private static final long ANSWER_NANOS = 600_000_000L;

    /** Two routers that hear each other agree on the MASTER within this many advertisement intervals. */
    private static final int SETTLING_ADVERTISEMENTS = 3;

    /** The minimum duration of a conflict, because both hosts briefly respond during a handover. */
    private static final long SETTLING_NANOS = 1_000_000_000L;

    /** The maximum number of hosts reported per conflict, as a limit against forged MACs. */
    private static final int MAX_REPORTS = 8;

    /** The claims to one VIP since the last pause of {@link #QUIET_NANOS}. */
    private static final class Claims {
        private final long firstNanos;
        private final EventTime since = EventTime.now();
        private long lastNanos;
        private long mac;
        private int reports;
        private @Nullable VipConflict conflict;

        Claims(long now, long mac) {
            this.firstNanos = now;
            this.lastNanos = now;
            this.mac = mac;
        }
    }

    private final Map<IpAddress, Claims> claims = new HashMap<>();
    private long totalConflicts;

    /**
     * Records another host's claim to a VIP.
     *
     * @param mac the other host's MAC address, in the lower 48 bits
     * @param macText the same address as text
     * @param intervalNanos the instance's advertisement interval
     * @return the conflict, if it is new and should be reported
     */
    @Nullable
    VipConflict claimed(long now, IpAddress address, long mac, String macText, long intervalNanos) {
        Claims known = claims.get(address);
        // A host that has ignored a probe had stepped down, so its next claim belongs to another election.
        if (known == null
                || now - known.lastNanos > (known.conflict == null ? PROBE_NANOS + ANSWER_NANOS : QUIET_NANOS)) {
            claims.put(address, new Claims(now, mac));
            return null;
        }
        known.lastNanos = now;
        boolean macChanged = known.mac != mac;
        known.mac = mac;
        boolean outlastsElection =
                now - known.firstNanos > Math.max(SETTLING_ADVERTISEMENTS * intervalNanos, SETTLING_NANOS);
        if (!outlastsElection || (known.conflict != null && !macChanged)) {
            return null;
        }
        VipConflict conflict = new VipConflict(address, macText, known.since.onWallClock());
        known.conflict = conflict;
        totalConflicts++;
        known.reports++;
        return known.reports <= MAX_REPORTS ? conflict : null;
    }

    /** Returns whether a claim to the address has been heard recently. */
    boolean isClaimed(long now, IpAddress address) {
        Claims known = claims.get(address);
        return known != null && now - known.lastNanos <= QUIET_NANOS;
    }

    /** Returns whether there is a conflict, and the other host has answered the last probe. */
    boolean hasActiveConflict(long now) {
        for (Claims known : claims.values()) {
            if (known.conflict != null && now - known.lastNanos <= PROBE_NANOS + ANSWER_NANOS) {
                return true;
            }
        }
        return false;
    }

    /** Removes and returns the conflicts that have ended. */
    List<VipConflict> ended(long now) {
        List<VipConflict> ended = new ArrayList<>();
        claims.values().removeIf(known -> {
            boolean quiet = now - known.lastNanos > QUIET_NANOS;
            if (quiet && known.conflict != null) {
                ended.add(known.conflict);
            }
            return quiet;
        });
        return ended;
    }

    /** Forgets all claims when the instance leaves MASTER, and returns the conflicts that end. */
    List<VipConflict> leave() {
        List<VipConflict> ended = current();
        claims.clear();
        return ended;
    }

    /** Returns the current conflicts. */
    List<VipConflict> current() {
        List<VipConflict> current = new ArrayList<>();
        for (Claims known : claims.values()) {
            VipConflict conflict = known.conflict;
            if (conflict != null) {
                current.add(new VipConflict(conflict.address(), conflict.mac(), known.since.onWallClock()));
            }
        }
        return current;
    }

    /** Returns the total number of conflicts. */
    long count() {
        return totalConflicts;
    }
}
