package dev.holdfast.agent.vrrp;

import dev.holdfast.agent.config.VrrpConfig;
import dev.holdfast.agent.log.LogRateLimiter;
import dev.holdfast.agent.notify.NotifyEvent;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.fsm.VrrpState;
import java.util.HashMap;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs priority changes. If configured, also sends them to the FIFO, like keepalived's notify_priority_changes. */
public final class PriorityLog {
    private static final Logger LOG = LoggerFactory.getLogger(PriorityLog.class);

    private final Function<InstanceSpec, VrrpState> states;
    private final Consumer<NotifyEvent> stream;
    private final Map<String, Integer> last = new HashMap<>();

    /**
     * Creates the log; no priority is known yet.
     *
     * @param states an instance's state
     * @param stream takes the events
     */
    public PriorityLog(Function<InstanceSpec, VrrpState> states, Consumer<NotifyEvent> stream) {
        this.states = states;
        this.stream = stream;
    }

    /** Takes an instance's effective priority, and reports it if it changed. */
    public synchronized void update(VrrpConfig config, String name, int priority) {
        config.instance(name).ifPresent(instance -> {
            Integer before = last.put(name, priority);
            int old = before == null ? instance.spec().priority() : before;
            if (old != priority) {
                LOG.info(LogRateLimiter.ALWAYS, "({}) Changing effective priority from {} to {}", name, old, priority);
            }
            VrrpState state = states.apply(instance.spec());
            boolean isActive = state == VrrpState.MASTER || state == VrrpState.BACKUP;
            if (old != priority && isActive && instance.hooks().priorityChanges()) {
                stream.accept(new NotifyEvent(
                        name,
                        state == VrrpState.MASTER
                                ? NotifyEvent.State.MASTER_PRIORITY
                                : NotifyEvent.State.BACKUP_PRIORITY,
                        priority));
            }
        });
    }
}
