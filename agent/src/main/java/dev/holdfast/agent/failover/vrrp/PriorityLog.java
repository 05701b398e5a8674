package dev.holdfast.agent.failover.vrrp;

import dev.holdfast.agent.failover.notify.NotifyEvent;
import dev.holdfast.agent.runtime.log.LogRateLimiter;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs changes of a VRRP instance's effective priority. If configured, it also publishes them to the notify
 * FIFO, like keepalived's {@code notify_priority_changes}.
 */
public final class PriorityLog {
    private static final Logger LOG = LoggerFactory.getLogger(PriorityLog.class);

    private final Function<InstanceSpec, VrrpState> states;
    private final Consumer<NotifyEvent> publisher;
    private final Map<String, Integer> lastPriorities = new HashMap<>();

    /**
     * Creates the log.
     *
     * @param states looks up the current state of an instance
     * @param publisher receives the events for the FIFO
     */
    public PriorityLog(Function<InstanceSpec, VrrpState> states, Consumer<NotifyEvent> publisher) {
        this.states = states;
        this.publisher = publisher;
    }

    /** Records an instance's effective priority, and reports it if it has changed. */
    public synchronized void update(VrrpConfig config, String name, int priority) {
        config.findInstance(name).ifPresent(instance -> {
            Integer before = lastPriorities.put(name, priority);
            int old = before == null ? instance.spec().priority() : before;
            if (old == priority) {
                return;
            }
            LOG.info(LogRateLimiter.ALWAYS, "({}) Changing effective priority from {} to {}", name, old, priority);
            if (!instance.hooks().priorityChanges()) {
                return;
            }
            VrrpState state = states.apply(instance.spec());
            if (state == VrrpState.MASTER) {
                publisher.accept(new NotifyEvent(name, NotifyEvent.State.MASTER_PRIORITY, priority));
            } else if (state == VrrpState.BACKUP) {
                publisher.accept(new NotifyEvent(name, NotifyEvent.State.BACKUP_PRIORITY, priority));
            }
        });
    }
}
