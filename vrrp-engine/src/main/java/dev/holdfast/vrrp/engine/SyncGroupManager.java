package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.EventTime;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.SafeListener;
import dev.holdfast.vrrp.fsm.VirtualRouter;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.SyncGroup;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The sync groups of this host, through reloads. Use it only on the event loop. */
final class SyncGroupManager {
    private final SafeListener listener;
    private final Map<String, RunningGroup> running = new LinkedHashMap<>();

    SyncGroupManager(SafeListener listener) {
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

    /**
     * A sync group of running instances: after each event of one member, the others follow. Use it only on the event loop.
     */
    static final class RunningGroup {
        /** Member order, instance names and interface names may differ between hosts. */
        private static final Comparator<Instance> SAME_ON_ALL_HOSTS = Comparator.comparing(
                (Instance member) -> member.spec().id(),
                Comparator.comparingInt(RouterId::virtualRouterId)
                        .thenComparing(RouterId::family)
                        .thenComparing(RouterId::interfaceName));

        private final SafeListener listener;
        private final List<Instance> members;
        private final SyncGroup sync;
        private VrrpState told;
        private EventTime since;
        private boolean apart;

        /**
         * Joins instances; what they do from now on is done together.
         *
         * @param before what the group of this name was like until now, so that a reload is no transition; null if there was
         *     none
         */
        RunningGroup(SafeListener listener, String name, List<Instance> members, @Nullable RunningGroup before) {
            this.listener = listener;
            this.members = List.copyOf(members);
            boolean torn = members.stream()
                    .anyMatch(member -> member.router().state() == VrrpState.BACKUP
                            && (before == null || !before.members.contains(member)));
            List<VirtualRouter> routers = members.stream()
                    .sorted(SAME_ON_ALL_HOSTS)
                    .map(Instance::router)
                    .toList();
            this.sync = new SyncGroup(name, routers, torn);
            this.told = before == null ? VrrpState.INIT : before.told;
            this.since = before == null ? EventTime.now() : before.since;
            this.members.forEach(member -> member.joined(this));
        }

        List<Instance> members() {
            return members;
        }

        boolean consistsOf(List<Instance> others) {
            return !apart && members.equals(others);
        }

        /** One of the members leaves this host; its stop must not move the others. Final: those who stay form another group. */
        void takeApart() {
            apart = true;
        }

        /** Something happened to a member. Allocates nothing unless the group's state changes. */
        void settle(long now) {
            if (apart) {
                return;
            }
            // An iterator would allocate for each packet.
            for (int i = 0; i < members.size(); i++) {
                members.get(i).groupActs(now);
            }
            try {
                sync.settle(now);
            } finally {
                for (int i = 0; i < members.size(); i++) {
                    members.get(i).groupActed();
                }
            }
            tell(sync.state());
        }

        /** Reads the waiting adverts of all members before any router counts as silent. */
        void drain() {
            for (int i = 0; i < members.size(); i++) {
                members.get(i).drainPort();
            }
        }

        /** Ends the group. */
        void ended() {
            takeApart();
            tell(VrrpState.INIT);
        }

        private void tell(VrrpState state) {
            if (state != told) {
                VrrpState from = told;
                told = state;
                since = EventTime.now();
                listener.groupChanged(sync.name(), from, state);
            }
        }

        GroupStatus status() {
            return new GroupStatus(
                    sync.name(),
                    members.stream().map(member -> member.spec().name()).toList(),
                    told,
                    since.onWallClock());
        }
    }
}
