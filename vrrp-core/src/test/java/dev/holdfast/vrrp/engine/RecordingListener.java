package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the events that an engine reports. */
public final class RecordingListener implements EngineListener {
    record Transition(String instance, VrrpState from, VrrpState to, TransitionReason reason, String detail) {}

    final List<Transition> transitions = new CopyOnWriteArrayList<>();
    /** When each state was last entered, according to {@link System#nanoTime} on the event loop. */
    final Map<VrrpState, Long> enteredAt = new ConcurrentHashMap<>();

    final List<String> rivalsGone = new CopyOnWriteArrayList<>();
    final List<String> restored = new CopyOnWriteArrayList<>();
    final List<String> groups = new CopyOnWriteArrayList<>();
    final List<RejectReason> rejected = new CopyOnWriteArrayList<>();
    final List<String> conflicts = new CopyOnWriteArrayList<>();
    public final List<String> links = new CopyOnWriteArrayList<>();
    public final List<String> errors = new CopyOnWriteArrayList<>();

    @Override
    public void stateChanged(
            InstanceSpec instance, VrrpState from, VrrpState to, TransitionReason reason, String detail) {
        enteredAt.put(to, System.nanoTime());
        transitions.add(new Transition(instance.name(), from, to, reason, detail));
    }

    @Override
    public void rivalGone(InstanceSpec instance) {
        rivalsGone.add(instance.name());
    }

    @Override
    public void addressesRestored(InstanceSpec instance) {
        restored.add(instance.name());
    }

    @Override
    public void groupChanged(String group, VrrpState from, VrrpState to) {
        groups.add(group + " " + to);
    }

    @Override
    public void rejected(String instance, RejectReason reason, String detail) {
        rejected.add(reason);
    }

    @Override
    public void vipConflict(InstanceSpec instance, VipConflict conflict) {
        conflicts.add(conflict.toString());
    }

    @Override
    public void vipConflictEnded(InstanceSpec instance, VipConflict conflict) {
        conflicts.add("no longer: " + conflict);
    }

    @Override
    public void linkChanged(String interfaceName, LinkState state) {
        links.add(interfaceName + " " + state);
    }

    @Override
    public void error(String instance, String message) {
        errors.add(message);
    }

    @Override
    public void moved(
            InstanceSpec instance,
            boolean taken,
            TransitionReason reason,
            Optional<IpAddress> other,
            Duration silence) {}
}
