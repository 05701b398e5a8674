package dev.holdfast.agent.failover.track;

/**
 * The result of one run of a {@link Probe}.
 *
 * @param success whether the check passed
 * @param forbidsPreemption whether the host, although healthy, must not take the VIP from another MASTER
 * @param detail a short description for the public status, which must not contain secrets
 * @param logDetail a description for the log, which may also quote a script's stderr
 */
record ProbeResult(boolean success, boolean forbidsPreemption, String detail, String logDetail) {
    static ProbeResult of(boolean success, String detail) {
        return new ProbeResult(success, /* forbidsPreemption= */ false, detail, detail);
    }
}
