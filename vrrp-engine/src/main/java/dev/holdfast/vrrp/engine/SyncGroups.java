package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.spec.GroupSpec;
import dev.holdfast.vrrp.engine.status.GroupStatus;
import dev.holdfast.vrrp.engine.status.SafeListener;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;

/** The sync groups of this host, through reloads. Use it only on the event loop. */
final class SyncGroups {
    private final SafeListener listener;
    private final Map<String, RunningGroup> running = new LinkedHashMap<>();

    SyncGroups(SafeListener listener) {
        this.listener = listener;
    }

    /**
     * Updates the groups after the instances were updated. Unchanged groups are not interrupted. An instance that
     * changes or leaves its group keeps its state and addresses.
     */
    void form(List<GroupSpec> wanted, Map<String, Instance> instances) {
        Map<String, RunningGroup> before = new LinkedHashMap<>(running);
        running.clear();
        Set<Instance> grouped = new HashSet<>();
        for (GroupSpec spec : wanted) {
            List<Instance> members = new ArrayList<>();
            spec.members().forEach(member -> members.add(Objects.requireNonNull(instances.get(member), member)));
            RunningGroup old = before.remove(spec.name());
            running.put(
                    spec.name(),
                    old != null && old.consistsOf(members)
                            ? old
                            : new RunningGroup(listener, spec.name(), members, old));
            grouped.addAll(members);
        }
        for (Instance instance : instances.values()) {
            if (!grouped.contains(instance)) {
                instance.leaveGroup();
            }
        }
        before.values().forEach(RunningGroup::ended);
        long now = EngineLoop.now();
        running.values().forEach(group -> group.settle(now));
    }

    /** All instances are about to stop, each by itself. */
    void takeApart() {
        running.values().forEach(RunningGroup::takeApart);
    }

    /** All instances have stopped. */
    void ended() {
        running.values().forEach(RunningGroup::ended);
        running.clear();
    }

    List<GroupStatus> status() {
        return running.values().stream().map(RunningGroup::status).toList();
    }
}
