package dev.holdfast.agent.failover.vrrp;

import dev.holdfast.agent.runtime.log.LogRateLimiter;
import dev.holdfast.config.VrrpConfig;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs changes of a VRRP instance's effective priority. */
public final class PriorityLog {
    private static final Logger LOG = LoggerFactory.getLogger(PriorityLog.class);

    private final Map<String, Integer> lastPriorities = new HashMap<>();

    /** Records an instance's effective priority, and reports it if it has changed. */
    public synchronized void update(VrrpConfig config, String name, int priority) {
        config.findInstance(name).ifPresent(instance -> {
            Integer before = lastPriorities.put(name, priority);
            int old = before == null ? instance.spec().priority() : before;
            if (old != priority) {
                LOG.info(LogRateLimiter.ALWAYS, "({}) Changing effective priority from {} to {}", name, old, priority);
            }
        });
    }
}
