package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.LinkState;
import java.util.HashMap;
import java.util.Map;

/** Reports changes of link states to the listener. It compares snapshots, so it tolerates lost netlink events. */
public final class LinkChangeReporter {
    private Map<String, LinkState> reported = Map.of();

    /** Reports the links that changed since the last call. */
    public void reportChanges(HostNetwork network, EngineListener listener) {
        Map<String, LinkState> current = network.linkStates();
        if (current.equals(reported)) {
            return;
        }
        Map<String, LinkState> before = reported;
        reported = current;
        Map<String, LinkState> currentAndRemoved = new HashMap<>(current);
        before.keySet().forEach(name -> currentAndRemoved.putIfAbsent(name, LinkState.ABSENT));
        currentAndRemoved.forEach((name, state) -> {
            if (state != before.getOrDefault(name, LinkState.ABSENT)) {
                listener.linkChanged(name, state);
            }
        });
    }
}
