package dev.holdfast.vrrp.engine.ffi;

/** Signals that a required system call has failed. */
public final class SystemCallException extends RuntimeException {
    /**
     * @param what the start of the message, for example "cannot open a raw socket"
     * @param result the negated error number that {@link Libc} returned
     */
    public SystemCallException(String what, long result) {
        super(what + ": " + Errno.describe(result));
    }

    /** Returns the result of a call, or throws if it is an error. */
    public static int check(String what, int result) {
        if (result < 0) {
            throw new SystemCallException(what, result);
        }
        return result;
    }
}
