package dev.holdfast.agent.vrrp;

import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tells healing whether this host is MASTER of any instance. */
public final class MasterStateTracker {

    private final Set<RouterId> masters = new HashSet<>();
    private @Nullable Consumer<Boolean> listener;

    /** An instance entered a state. */
    public synchronized void entered(RouterId instance, VrrpState state) {
        boolean wasMaster = !masters.isEmpty();
        if (state == VrrpState.MASTER) {
            masters.add(instance);
        } else {
            masters.remove(instance);
        }
        if (wasMaster == masters.isEmpty()) {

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
     * @param next receives whether this host is MASTER. Must not block
     */
    public synchronized void setListener(Consumer<Boolean> next) {
        listener = next;
        notifyListener();
    }

    /** Removes the listener. */
    public synchronized void removeListener() {
        listener = null;
    }

    private void notifyListener() {
        if (listener != null) {
            listener.accept(isMaster());
        }
    }
}
