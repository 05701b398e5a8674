package dev.holdfast.agent.failover.track;

/**
 * The result of one run of a {@link Probe}.
 *
 * @param success whether the check passed
 * @param value the number that a {@link FileProbe} read, or the flag {@link SwarmProbe#MUST_NOT_PREEMPT}; otherwise 0
 * @param detail a short description for the public status, which must not contain secrets
 * @param logDetail a description for the log, which may also quote a script's stderr
 */
record ProbeResult(boolean success, int value, String detail, String logDetail) {
    ProbeResult(boolean success, int value, String detail) {
        this(success, value, detail, detail);
    }

    static ProbeResult of(boolean success, String detail) {
        return new ProbeResult(success, 0, detail);
    }
}
