package dev.holdfast.vrrp.engine.status;

import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Duration;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Wraps a listener and logs its exceptions, so that they cannot disrupt the protocol. */
public record SafeListener(EngineListener delegate) implements EngineListener {
    private static final Logger LOG = LoggerFactory.getLogger(SafeListener.class);

    @Override
    public void stateChanged(
            InstanceSpec instance, VrrpState from, VrrpState to, TransitionReason reason, String detail) {
        safely(() -> delegate.stateChanged(instance, from, to, reason, detail));
    }

    @Override
    public void moved(
            InstanceSpec instance,
            boolean taken,
            TransitionReason reason,
            Optional<IpAddress> other,
            Duration silence) {
        safely(() -> delegate.moved(instance, taken, reason, other, silence));
    }

    @Override
    public void rivalGone(InstanceSpec instance) {
        safely(() -> delegate.rivalGone(instance));
    }

    @Override
    public void addressesRestored(InstanceSpec instance) {
        safely(() -> delegate.addressesRestored(instance));
    }

    @Override
    public void groupChanged(String group, VrrpState from, VrrpState to) {
        safely(() -> delegate.groupChanged(group, from, to));
    }

    @Override
    public void rejected(String instance, RejectReason reason, String detail) {
        safely(() -> delegate.rejected(instance, reason, detail));
    }

    @Override
    public void vipConflict(InstanceSpec instance, VipConflict conflict) {
        safely(() -> delegate.vipConflict(instance, conflict));
    }

    @Override
    public void vipConflictEnded(InstanceSpec instance, VipConflict conflict) {
        safely(() -> delegate.vipConflictEnded(instance, conflict));
    }

    @Override
    public void linkChanged(String interfaceName, LinkState state) {
        safely(() -> delegate.linkChanged(interfaceName, state));
    }

    @Override
    public void error(String instance, String message) {
        safely(() -> delegate.error(instance, message));
    }

    private static void safely(Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            LOG.error("An event listener failed", e);
        }
    }
}
