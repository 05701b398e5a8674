package dev.holdfast.agent.failover.vrrp;

import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.RouterId;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Tracks whether this host is MASTER of at least one VRRP instance, and notifies a listener when that changes.
 * Self-healing depends on it, because only a MASTER may repair the Swarm. The caller leaves out the
 * {@link ServiceRouters}, because owning a service VIP does not give a host that role. This class is thread-safe.
 */
public final class MasterStateTracker {

    private final Set<RouterId> masters = new HashSet<>();
    private @Nullable Consumer<Boolean> listener;

    /** Records a state transition of an instance. */
    public synchronized void onStateEntered(RouterId instance, VrrpState state) {
        boolean wasMaster = isMaster();
        if (state == VrrpState.MASTER) {
            masters.add(instance);
        } else {
            masters.remove(instance);
        }
        if (wasMaster != isMaster()) {
            notifyListener();
        }
    }

    /** Returns whether this host is MASTER of at least one instance. */
    public synchronized boolean isMaster() {
        return !masters.isEmpty();
    }

    /**
     * Sets the listener and sends it the current state.
     *
     * @param newListener receives whether this host is MASTER. Must not block
     */
    public synchronized void setListener(Consumer<Boolean> newListener) {
        listener = newListener;
        notifyListener();
    }

    public synchronized void removeListener() {
        listener = null;
    }

    private void notifyListener() {
        if (listener != null) {
            listener.accept(isMaster());
        }
    }
}
