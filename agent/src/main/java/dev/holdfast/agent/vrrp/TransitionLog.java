package dev.holdfast.agent.vrrp;

import dev.holdfast.agent.address.ServiceRouters;
import dev.holdfast.agent.history.Move;
import dev.holdfast.agent.log.LogRateLimiter;
import dev.holdfast.agent.notify.NotifyEvent;
import dev.holdfast.agent.text.Layout;
import dev.holdfast.agent.track.TrackerEffect;
import dev.holdfast.agent.track.Trackers;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.status.EngineListener;
import dev.holdfast.vrrp.engine.status.LinkState;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.fsm.TransitionReason;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens to the engine on its event loop: writes the log lines, remembers each instance's state and
 * passes transitions on. Nothing in here blocks.
 */
public final class TransitionLog implements EngineListener {
    private static final Logger LOG = LoggerFactory.getLogger(TransitionLog.class);

    private final Map<RouterId, VrrpState> states = new ConcurrentHashMap<>();
    private final Map<String, VrrpState> groups = new ConcurrentHashMap<>();
    private final Consumer<Move> history;
    private final MasterStateTracker mastership;
    private final Trackers trackers;
    private final Consumer<NotifyEvent> next;
    private final Consumer<NotifyEvent> afterRival;

    /**
     * @param next takes each transition of an instance or a sync group. It runs on the event loop and must not block
     * @param afterRival likewise, for a MASTER that has outlasted a rival
     */
    public TransitionLog(
            Consumer<Move> history,
            MasterStateTracker mastership,
            Trackers trackers,
            Consumer<NotifyEvent> next,
            Consumer<NotifyEvent> afterRival) {
        this.history = history;
        this.mastership = mastership;
        this.trackers = trackers;
        this.next = next;
        this.afterRival = afterRival;
    }

    /** The effective priority now. */
    public int priority(InstanceSpec instance) {
        return trackers.effective(instance.name(), instance.priority()).priority();
    }

    /** The state last entered. */
    public VrrpState state(InstanceSpec instance) {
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
        if (!ServiceRouters.isOne(instance.name())) {
            mastership.entered(instance.id(), to);
        }
        next.accept(new NotifyEvent(instance.name(), NotifyEvent.State.of(to), priority(instance)));
    }

    @Override
    public void moved(
            InstanceSpec instance,
            boolean taken,
            TransitionReason reason,
            Optional<IpAddress> other,
            Duration silence) {
        history.accept(new Move(
                instance.addresses(),
                taken,
                reason,
                other,
                silence,
                () -> failing(instance.name(), reason),
                System.nanoTime()));
    }

    private String failing(String instance, TransitionReason reason) {
        if (ServiceRouters.isOne(instance) && reason == TransitionReason.TRACKER_FAILED) {
            return "its service is not ready there";
        }
        return trackers.contributions(instance).stream()
                .filter(effect ->
                        effect.fault() || effect.points() < 0 || (effect.weight() > 0 && effect.points() == 0))
                .map(TrackerEffect::tracker)
                .map(it -> "the check " + it.name() + " fails" + Layout.bracketed(it.detail()))
                .collect(Collectors.joining("; "));
    }

    /** The state that a sync group last entered. */
    public VrrpState groupState(String group) {
        return groups.getOrDefault(group, VrrpState.INIT);
    }

    @Override
    public void rivalGone(InstanceSpec instance) {
        LOG.info("({}) the other MASTER has given way", instance.name());
        afterRival.accept(new NotifyEvent(instance.name(), NotifyEvent.State.MASTER, priority(instance)));
    }

    @Override
    public void groupChanged(String group, VrrpState from, VrrpState to) {
        groups.put(group, to);
        LOG.info(LogRateLimiter.ALWAYS, "VRRP_Group({}) Syncing instances to {} state", group, to);
        next.accept(NotifyEvent.ofGroup(group, to));
    }

    @Override
    public void rejected(String instance, RejectReason reason, String detail) {
        LOG.warn(
                "({}) refused an advertisement: {}{}", instance, reason.label(), detail.isEmpty() ? "" : ": " + detail);
    }

    @Override
    public void vipConflict(InstanceSpec instance, VipConflict conflict) {
        LOG.warn("({}) vip conflict: {} while this host is MASTER; {}", instance.name(), conflict, VipConflict.ADVICE);
    }

    @Override
    public void vipConflictEnded(InstanceSpec instance, VipConflict conflict) {
        LOG.info("({}) vip conflict is over: {} no longer", instance.name(), conflict);
    }

    @Override
    public void linkChanged(String interfaceName, LinkState state) {
        trackers.linkChanged(interfaceName, state);
    }

    @Override
    public void trouble(String instance, String message) {
        LOG.warn("({}) {}", instance, message);
    }
}
