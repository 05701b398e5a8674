package dev.holdfast.agent.vrrp;

import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.util.HashSet;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The only input from VRRP to healing: whether this host is MASTER of any instance, and since when. */
public final class MasterStateTracker {
    private final LongSupplier clock;
    private final Set<RouterId> masters = new HashSet<>();
    private @Nullable Consumer<OptionalLong> listener;
    private long since;

    /** @param clock {@link System#nanoTime()}, or a test's */
    public MasterStateTracker(LongSupplier clock) {
        this.clock = clock;
    }

    /** An instance entered a state. */
    public synchronized void entered(RouterId instance, VrrpState state) {
        boolean wasMaster = !masters.isEmpty();
        if (state == VrrpState.MASTER) {
            masters.add(instance);
        } else {
            masters.remove(instance);
        }
        if (wasMaster == masters.isEmpty()) {
            since = clock.getAsLong();
            notifyListener();
        }
    }

    /** Whether this host is MASTER of anything. */
    public synchronized boolean isMaster() {
        return !masters.isEmpty();
    }

    /**
     * Sets the listener and sends it the current state.
     *
     * @param next receives since when this host is MASTER, or empty if it is not. Must not block
     */
    public synchronized void setListener(Consumer<OptionalLong> next) {
        listener = next;
        notifyListener();
    }

    /** Removes the listener. */
    public synchronized void removeListener() {
        listener = null;
    }

    private void notifyListener() {
        if (listener != null) {
            listener.accept(masters.isEmpty() ? OptionalLong.empty() : OptionalLong.of(since));
        }
    }
}
