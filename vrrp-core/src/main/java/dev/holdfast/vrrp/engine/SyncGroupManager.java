package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.EventTime;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.SafeListener;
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

/** Manages this host's sync groups across reloads. Use it only on the event loop. */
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
        Map<String, RunningGroup> unmatched = new LinkedHashMap<>(running);
        running.clear();
        Set<Instance> grouped = new HashSet<>();
        for (GroupSpec spec : wanted) {
            List<Instance> members = new ArrayList<>();
            spec.members().forEach(member -> members.add(Objects.requireNonNull(instances.get(member), member)));
            RunningGroup previous = unmatched.remove(spec.name());
            running.put(
                    spec.name(),
                    previous != null && previous.consistsOf(members)
                            ? previous
                            : new RunningGroup(listener, spec.name(), members, previous));
            grouped.addAll(members);
        }
        for (Instance instance : instances.values()) {
            if (!grouped.contains(instance)) {
                instance.leaveGroup();
            }
        }
        // The groups that are left over are no longer configured.
        unmatched.values().forEach(RunningGroup::stop);
        long now = EngineLoop.now();
        running.values().forEach(group -> group.settle(now));
    }

    /** Disbands all groups, so that each instance stops independently. */
    void disband() {
        running.values().forEach(RunningGroup::disband);
    }

    /** Reports that all groups have stopped, and forgets them. Call it after their instances have stopped. */
    void reportAllStopped() {
        running.values().forEach(RunningGroup::stop);
        running.clear();
    }

    List<GroupStatus> status() {
        return running.values().stream().map(RunningGroup::status).toList();
    }

    /** A sync group of running instances. After each event of one member, it updates the others. */
    static final class RunningGroup {
        /** Sorts by virtual router ID first, because the configured order and the names may differ between hosts. */
        private static final Comparator<Instance> SAME_ON_ALL_HOSTS = Comparator.comparing(
                (Instance member) -> member.spec().id(),
                Comparator.comparingInt(RouterId::virtualRouterId)
                        .thenComparing(RouterId::family)
                        .thenComparing(RouterId::interfaceName));

        private final SafeListener listener;
        private final List<Instance> members;
        private final SyncGroup sync;
        private VrrpState reportedState;
        private EventTime since;
        private boolean disbanded;

        /**
         * Groups the instances, which then change their state together.
         *
         * @param before the previous group of this name, or null. Its state is carried over, so that a reload does not
         *     count as a transition
         */
        RunningGroup(SafeListener listener, String name, List<Instance> members, @Nullable RunningGroup before) {
            this.listener = listener;
            this.members = List.copyOf(members);
            boolean hasNewBackup = members.stream()
                    .anyMatch(member -> member.router().state() == VrrpState.BACKUP
                            && (before == null || !before.members.contains(member)));
            List<VirtualRouter> routers = members.stream()
                    .sorted(SAME_ON_ALL_HOSTS)
                    .map(Instance::router)
                    .toList();
            this.sync = new SyncGroup(name, routers, hasNewBackup);
            this.reportedState = before == null ? VrrpState.INIT : before.reportedState;
            this.since = before == null ? EventTime.now() : before.since;
            this.members.forEach(member -> member.joined(this));
        }

        List<Instance> members() {
            return members;
        }

        boolean consistsOf(List<Instance> others) {
            return !disbanded && members.equals(others);
        }

        /** Disbands the group permanently, so that a member can stop without affecting the others. */
        void disband() {
            disbanded = true;
        }

        /** Brings the members into a consistent state after an event of one of them. */
        void settle(long now) {
            if (disbanded) {
                return;
            }
            members.forEach(member -> member.beginGroupEvent(now));
            try {
                sync.settle(now);
            } finally {
                members.forEach(Instance::endGroupEvent);
            }
            reportState(sync.state());
        }

        /**
         * Reads the queued advertisements of all members, so that none of them mistakes a stall for a silent MASTER.
         */
        void drain() {
            members.forEach(Instance::drainSocket);
        }

        /** Disbands the group, and reports that it has stopped. */
        void stop() {
            disband();
            reportState(VrrpState.INIT);
        }

        private void reportState(VrrpState state) {
            if (state != reportedState) {
                VrrpState from = reportedState;
                reportedState = state;
                since = EventTime.now();
                listener.groupChanged(sync.name(), from, state);
            }
        }

        GroupStatus status() {
            return new GroupStatus(
                    sync.name(),
                    members.stream().map(member -> member.spec().name()).toList(),
                    reportedState,
                    since.onWallClock());
        }
    }
}
