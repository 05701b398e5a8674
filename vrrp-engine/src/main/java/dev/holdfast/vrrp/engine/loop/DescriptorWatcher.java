package dev.holdfast.vrrp.engine.loop;

/** Watches descriptors for input. */
@FunctionalInterface
public interface DescriptorWatcher {
    /** A descriptor that is watched. */
    @FunctionalInterface
    interface Watch {
        /** Stops watching; before the descriptor is closed. */
        void end();
    }

    /** Calls back whenever the descriptor has input. The caller still owns the descriptor. */
    Watch watch(int fd, Runnable onReadable);
}
