package dev.holdfast.vrrp.fsm;

/**
 * The progress of a planned handover. First the MASTER resigns: it stops advertising but still answers for the
 * addresses. When a successor takes over, it leaves MASTER and keeps the addresses until the neighbors have learned
 * their new place.
 */
final class Handover {
    /** No release planned. */
    static final long NONE = Long.MAX_VALUE;

    /** Extra time for the successor and the network, on top of the longest Skew_Time. */
    private static final long MARGIN_NANOS = 250_000_000;

    /**
     * The second resignation covers packet loss: a backup that missed the first resignation follows the second, and a
     * successor whose advertisement was lost answers it with another.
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
     * Starts a handover, or makes a running one stricter. The state to enter if nobody takes over is, from weakest to
     * strictest: MASTER, BACKUP, INIT.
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

    /** Whether it waits for a successor. */
    boolean hasResigned() {
        return phase == Phase.RESIGNED;
    }

    /** Whether a successor was heard and the addresses are still here. */
    boolean isLingering() {
        return phase == Phase.LINGERING;
    }

    /** Whether the router is stopping. */
    boolean isStopping() {
        return fallbackState == VrrpState.INIT;
    }

    /** The state to enter if nobody takes over. */
    VrrpState fallbackState() {
        return fallbackState;
    }

    /** Uses up one resignation; false if none is left. */
    boolean tryUseResignation() {
        return resignationsLeft-- > 0;
    }

    /** How long to wait for a successor after a resignation, whatever its priority is. */
    static long waitNanos(RouterSettings settings) {
        return TimerMath.skewNanos(settings.version(), 1, settings.advertisementIntervalNanos()) + MARGIN_NANOS;
    }

    /** A successor was heard. It may have announced itself before. */
    void successorHeard(long now) {
        phase = Phase.LINGERING;
        releaseAtNanos = now + (announced ? VirtualRouter.LINGER_NANOS : VirtualRouter.ANNOUNCEMENT_TIMEOUT_NANOS);
    }

    /** The successor announced its addresses. */
    void announced(long now) {
        if (phase == Phase.LINGERING && !announced) {
            releaseAtNanos = Math.min(releaseAtNanos, now + VirtualRouter.LINGER_NANOS);
        }
        announced = true;
    }

    /** When to release the addresses; {@link #NONE} if no release is planned. */
    long releaseAtNanos() {
        return releaseAtNanos;
    }

    void end() {
        phase = Phase.NONE;
        releaseAtNanos = NONE;
    }
}
