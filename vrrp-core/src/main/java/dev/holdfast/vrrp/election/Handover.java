package dev.holdfast.vrrp.election;

/**
 * The progress of a planned handover. The MASTER first <em>resigns</em>: it sends an advertisement with priority 0
 * instead of its regular ones, but keeps the VIPs. When a successor appears, the router leaves MASTER and <em>lingers</em>: it keeps the VIPs until the neighbors
 * have learned the successor's MAC address.
 *
 * <p>The neighbors learn it from the successor's <em>announcement</em>, which is a gratuitous ARP or an unsolicited
 * neighbor advertisement. The VIPs are released {@link VirtualRouter#LINGER_NANOS} after both the successor's first VRRP
 * advertisement and its announcement have arrived, or after {@link VirtualRouter#ANNOUNCEMENT_TIMEOUT_NANOS} at the
 * latest.
 */
final class Handover {
    /** The release time while no release is scheduled. */
    static final long NONE = Long.MAX_VALUE;

    /** Extra time for the successor and the network, on top of the longest Skew_Time. */
    private static final long MARGIN_NANOS = 250_000_000;

    /**
     * The number of resignations to send. The second one covers packet loss: a BACKUP that missed the first one takes
     * over, and a successor whose advertisement was lost responds with another.
     */
    private static final int RESIGNATIONS = 2;

    private enum Phase {
        NONE,
        RESIGNED,
        LINGERING
    }

    private Phase phase = Phase.NONE;
    private VrrpState fallbackState = VrrpState.MASTER;
    private int resignationsLeft;
    private boolean announced;
    private long releaseAtNanos = NONE;

    /**
     * Starts a new handover, unless the router has already resigned. In that case, only the fallback can change.
     *
     * @param requestedFallback the state to enter if no successor appears. If a handover is requested several times,
     *     INIT takes precedence over BACKUP, and BACKUP over MASTER
     */
    void begin(VrrpState requestedFallback) {
        if (phase != Phase.RESIGNED) {
            phase = Phase.RESIGNED;
            fallbackState = VrrpState.MASTER;
            resignationsLeft = RESIGNATIONS;
            announced = false;
            releaseAtNanos = NONE;
        }
        if (requestedFallback.code() < fallbackState.code()) {
            fallbackState = requestedFallback;
        }
    }

    /** Returns whether the router has resigned and is waiting for a successor. */
    boolean hasResigned() {
        return phase == Phase.RESIGNED;
    }

    /** Returns whether a successor has appeared, but the VIPs have not been released yet. */
    boolean isLingering() {
        return phase == Phase.LINGERING;
    }

    /** Returns whether the router stops after the latest handover. The result remains valid after {@link #end}. */
    boolean isStopping() {
        return fallbackState == VrrpState.INIT;
    }

    /** Returns the state to enter if no successor appears. */
    VrrpState fallbackState() {
        return fallbackState;
    }

    /** Returns whether another resignation may be sent, and counts it. */
    boolean tryUseResignation() {
        return resignationsLeft-- > 0;
    }

    /** Returns how long to wait after a resignation, which is long enough for a successor of any priority. */
    static long waitNanos(RouterSettings settings) {
        return TimerMath.skewNanos(settings.version(), 1, settings.advertisementIntervalNanos()) + MARGIN_NANOS;
    }

    /** Records the successor's first advertisement, which can arrive after its announcement. */
    void successorHeard(long now) {
        phase = Phase.LINGERING;
        releaseAtNanos = now + (announced ? VirtualRouter.LINGER_NANOS : VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS);
    }

    /** Records that the successor has announced the VIPs. */
    void announcementHeard(long now) {
        if (phase == Phase.LINGERING && !announced) {
            releaseAtNanos = Math.min(releaseAtNanos, now + VirtualRouter.LINGER_NANOS);
        }
        announced = true;
    }

    /** Returns when to release the VIPs, or {@link #NONE} if no release is scheduled. */
    long releaseAtNanos() {
        return releaseAtNanos;
    }

    void end() {
        phase = Phase.NONE;
        releaseAtNanos = NONE;
    }
}
