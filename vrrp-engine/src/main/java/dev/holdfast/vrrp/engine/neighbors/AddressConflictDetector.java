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
 * Evaluates other hosts' claims to a MASTER's addresses (RFC 5227 section 2.4). One claim proves nothing, because two hosts claim them briefly in a
 * failover. A conflict starts when the claims last longer than an election, and ends after three unanswered probes. Pure; times in nanoseconds.
 */
final class AddressConflictDetector {
    /** The interval between probes for another holder. */
    static final long PROBE_NANOS = 3_000_000_000L;

    /** After this time without an answer to the probes, the other holder counts as gone. */
    static final long QUIET_NANOS = 3 * PROBE_NANOS + PROBE_NANOS / 2;

    /** How long the answer to a probe may take. */
    private static final long ANSWER_NANOS = 250_000_000L;

    /** Two routers that hear each other agree on the MASTER within this many advertisement intervals. */
    private static final int SETTLING_ADVERTISEMENTS = 3;

    /** The minimum time, because in a handover both hosts answer for a moment. */
    private static final long SETTLING_NANOS = 1_000_000_000L;

    /** The maximum number of hosts reported per conflict, as a limit against forged MACs. */
    private static final int MAX_REPORTS = 8;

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
    private long count;

    /**
     * Another host claimed an address.
     *
     * @param mac its Ethernet address in the lower 48 bits
     * @param macText the Ethernet address as text
     * @param intervalNanos the instance's advertisement interval
     * @return the conflict, if it is new and should be reported
     */
    @Nullable
    VipConflict claimed(long now, IpAddress address, long mac, String macText, long intervalNanos) {
        Claims known = claims.get(address);
        if (known == null || now - known.lastNanos > QUIET_NANOS) {
            claims.put(address, new Claims(now, mac));
            return null;
        }
        known.lastNanos = now;
        boolean macChanged = known.mac != mac;
        known.mac = mac;
        boolean lasts = now - known.firstNanos > Math.max(SETTLING_ADVERTISEMENTS * intervalNanos, SETTLING_NANOS);
        if (!lasts || (known.conflict != null && !macChanged)) {
            return null;
        }
        VipConflict conflict = new VipConflict(address, macText, known.since.onWallClock());
        known.conflict = conflict;
        count++;
        known.reports++;
        return known.reports <= MAX_REPORTS ? conflict : null;
    }

    /** Whether a claim to the address has been heard recently. */
    boolean isClaimed(long now, IpAddress address) {
        Claims known = claims.get(address);
        return known != null && now - known.lastNanos <= QUIET_NANOS;
    }

    /** Whether there is a conflict, and the other host has answered the last probe. */
    boolean hasActiveConflict(long now) {
        for (Claims known : claims.values()) {
            if (known.conflict != null && now - known.lastNanos <= PROBE_NANOS + ANSWER_NANOS) {
                return true;
            }
        }
        return false;
    }

    /** The conflicts that have ended since the last call. */
    List<VipConflict> ended(long now) {
        List<VipConflict> over = new ArrayList<>();
        claims.values().removeIf(known -> {
            boolean quiet = now - known.lastNanos > QUIET_NANOS;
            if (quiet && known.conflict != null) {
                over.add(known.conflict);
            }
            return quiet;
        });
        return over;
    }

    /** Forgets all claims when the instance leaves MASTER, and returns the conflicts that end. */
    List<VipConflict> leave() {
        List<VipConflict> over = current();
        claims.clear();
        return over;
    }

    /** The current conflicts. */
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

    /** How many were found so far. */
    long count() {
        return count;
    }
}
