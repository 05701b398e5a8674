package dev.holdfast.agent;

import dev.holdfast.agent.cluster.heal.CurrentReconciler;
import dev.holdfast.agent.failover.notify.NotifyEvent;
import dev.holdfast.agent.failover.notify.NotifyHooks;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.Trackers;
import dev.holdfast.agent.failover.vrrp.MasterStateTracker;
import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.monitoring.history.AddressMove;
import dev.holdfast.agent.runtime.ActiveConfig;
import dev.holdfast.agent.runtime.log.LogRateLimiter;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Receives the VRRP engine's events. It logs them, remembers the state of each instance and sync group, and forwards
 * transitions to the hooks, self-healing and its own listeners. It runs on the VRRP event loop, so nothing here may
 * block.
 */
final class VrrpEventDispatcher implements EngineListener {
    private static final Logger LOG = LoggerFactory.getLogger(VrrpEventDispatcher.class);

    private final Map<RouterId, VrrpState> states = new ConcurrentHashMap<>();
    private final Map<String, VrrpState> groups = new ConcurrentHashMap<>();
    private final Map<String, Integer> loggedPriorities = new ConcurrentHashMap<>();
    private final List<Runnable> changeListeners = new CopyOnWriteArrayList<>();
    private final List<Consumer<AddressMove>> moveListeners = new CopyOnWriteArrayList<>();
    private final ActiveConfig config;
    private final Trackers trackers;
    private final NotifyHooks hooks;
    private final MasterStateTracker mastership;
    private final CurrentReconciler reconciler;

    VrrpEventDispatcher(
            ActiveConfig config,
            Trackers trackers,
            NotifyHooks hooks,
            MasterStateTracker mastership,
            CurrentReconciler reconciler) {
        this.config = config;
        this.trackers = trackers;
        this.hooks = hooks;
        this.mastership = mastership;
        this.reconciler = reconciler;
    }

    /** Adds a listener that runs whenever a state or a priority may have changed. It must not block. */
    void onChange(Runnable listener) {
        changeListeners.add(listener);
    }

    /** Adds a listener for each move of a VIP to or from this host. It must not block. */
    void onMove(Consumer<AddressMove> listener) {
        moveListeners.add(listener);
    }

    void notifyChanged() {
        changeListeners.forEach(Runnable::run);
    }

    /** Logs the effective priority that the trackers have computed for an instance, if it has changed. */
    void priorityChanged(String name, int priority) {
        config.get().vrrp().findInstance(name).ifPresent(instance -> {
            int old = Objects.requireNonNullElse(
                    loggedPriorities.put(name, priority), instance.spec().priority());
            if (old != priority) {
                LOG.info(LogRateLimiter.ALWAYS, "({}) Changing effective priority from {} to {}", name, old, priority);
            }
        });
        notifyChanged();
    }

    /** Returns the current state of each configured instance, by instance name. */
    Map<String, VrrpState> roles() {
        return config.get().vrrp().instances().stream()
                .map(InstanceConfig::spec)
                .collect(Collectors.toMap(InstanceSpec::name, this::state));
    }

    /** Returns the instance's current effective priority. */
    int priority(InstanceSpec instance) {
        return trackers.effectivePriority(instance.name(), instance.priority()).priority();
    }

    /** Returns the state that the instance last entered. */
    VrrpState state(InstanceSpec instance) {
        return states.getOrDefault(instance.id(), VrrpState.INIT);
    }

    @Override
    public void stateChanged(
            InstanceSpec instance, VrrpState from, VrrpState to, TransitionReason reason, String detail) {
        states.put(instance.id(), to);
        LOG.info(
                LogRateLimiter.ALWAYS,
                "({}) Entering {} STATE: {}{}",
                instance.name(),
                to,
                reason.text(),
                detail.isEmpty() ? "" : " (" + detail + ")");
        // A service VIP has no hooks, and owning one does not make this host responsible for recovering the Swarm.
        if (!ServiceRouters.isServiceRouter(instance.name())) {
            mastership.onStateEntered(instance.id(), to);
            hooks.onTransition(new NotifyEvent(instance.name(), NotifyEvent.State.of(to), priority(instance)));
        }
        reconciler.get().ifPresent(Reconciler::wake);
        notifyChanged();
    }

    @Override
    public void moved(
            InstanceSpec instance,
            boolean taken,
            TransitionReason reason,
            Optional<IpAddress> peerAddress,
            Duration sinceLastAdvertisement) {
        AddressMove move = new AddressMove(
                instance.addresses(),
                taken,
                reason,
                peerAddress,
                sinceLastAdvertisement,
                () -> describeFailingTrackers(instance.name(), reason),
                System.nanoTime());
        moveListeners.forEach(listener -> listener.accept(move));
    }

    /** Returns the failing health checks of an instance, with which the history explains why its VIPs have moved. */
    private List<String> describeFailingTrackers(String instance, TransitionReason reason) {
        if (ServiceRouters.isServiceRouter(instance) && reason == TransitionReason.TRACKER_FAILED) {
            return List.of("the service is not ready on that host");
        }
        if (reason == TransitionReason.HANDED_OVER) {
            // A failing check causes no handover, so it is left out. The trackers do not know about service routers.
            return trackers.isOutdone(instance) ? List.of("another host was better able to serve clients") : List.of();
        }
        return trackers.effectsOn(instance).stream()
                .filter(VrrpEventDispatcher::isFailing)
                .map(TrackerEffect::tracker)
                .map(tracker -> "the health check \"" + tracker.name() + "\" is failing"
                        + TextFormat.parenthesized(tracker.detail()))
                .toList();
    }

    /** Returns whether the health check causes a FAULT, lowers the priority, or fails to add its positive weight. */
    private static boolean isFailing(TrackerEffect effect) {
        boolean withholdsBonus = effect.weight() > 0 && effect.points() == 0;
        return effect.fault() || effect.points() < 0 || withholdsBonus;
    }

    /** Returns the state that the sync group last entered. */
    VrrpState groupState(String group) {
        return groups.getOrDefault(group, VrrpState.INIT);
    }

    @Override
    public void rivalGone(InstanceSpec instance) {
        LOG.info("({}) The other MASTER has stepped down", instance.name());
        hooks.onRivalGone(new NotifyEvent(instance.name(), NotifyEvent.State.MASTER, priority(instance)));
    }

    @Override
    public void addressesRestored(InstanceSpec instance) {
        // The kernel deletes the routes of a removed VIP, and the MASTER hooks are where users add such routes.
        hooks.onTransition(new NotifyEvent(instance.name(), NotifyEvent.State.MASTER, priority(instance)));
        config.get().vrrp().groups().stream()
                .filter(group ->
                        group.members().contains(instance.name()) && groupState(group.name()) == VrrpState.MASTER)
                .forEach(group -> hooks.onTransition(NotifyEvent.ofGroup(group.name(), VrrpState.MASTER)));
    }

    @Override
    public void groupChanged(String group, VrrpState from, VrrpState to) {
        groups.put(group, to);
        LOG.info(LogRateLimiter.ALWAYS, "VRRP_Group({}) Syncing instances to {} state", group, to);
        hooks.onTransition(NotifyEvent.ofGroup(group, to));
        notifyChanged();
    }

    @Override
    public void rejected(String instance, RejectReason reason, String detail) {
        LOG.warn(
                "({}) Rejected an advertisement: {}{}",
                instance,
                reason.label(),
                detail.isEmpty() ? "" : ": " + detail);
    }

    @Override
    public void vipConflict(InstanceSpec instance, VipConflict conflict) {
        LOG.warn("({}) VIP conflict: {} while this host is MASTER; {}", instance.name(), conflict, VipConflict.ADVICE);
    }

    @Override
    public void vipConflictEnded(InstanceSpec instance, VipConflict conflict) {
        LOG.info(
                "({}) VIP conflict resolved: {} is no longer in use by {}",
                instance.name(),
                conflict.address(),
                conflict.mac());
    }

    @Override
    public void linkChanged(String interfaceName, LinkState state) {
        trackers.linkChanged(interfaceName, state);
    }

    @Override
    public void error(String instance, String message) {
        LOG.warn("({}) {}", instance, message);
    }
}
