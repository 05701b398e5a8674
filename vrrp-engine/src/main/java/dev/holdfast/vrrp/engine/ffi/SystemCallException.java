package dev.holdfast.vrrp.engine.ffi;

/** A system call that was needed has failed. */
public final class SystemCallException extends RuntimeException {
    /**
     * @param what what could not be done, as the start of a sentence
     * @param result what {@link Libc} returned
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
