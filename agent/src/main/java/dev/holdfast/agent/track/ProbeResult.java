package dev.holdfast.agent.track;

/**
 * The result of one check.
 *
 * @param success whether the check passed
 * @param value a file's number, or {@link SwarmProbe#IN_DOUBT}; otherwise 0
 * @param detail the result in a few words, without secrets
 * @param log the text for the log, which fewer users can read
 */
record ProbeResult(boolean success, int value, String detail, String log) {
    ProbeResult(boolean success, int value, String detail) {
        this(success, value, detail, detail);
    }

    static ProbeResult of(boolean success, String detail) {
        return new ProbeResult(success, 0, detail);
    }
}
