package dev.holdfast.vrrp.engine.loop;

/** Watches file descriptors for input. */
@FunctionalInterface
public interface DescriptorWatcher {
    /** The registration of a file descriptor. */
    @FunctionalInterface
    interface Watch {
        /** Stops watching. Call this before you close the descriptor. */
        void end();
    }

    /** Calls back whenever the descriptor has input. The caller still owns the descriptor. */
    Watch watch(int fd, Runnable onReadable);
}
