package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.election.VirtualRouter;
import dev.holdfast.vrrp.engine.advertisement.AdvertisementDispatcher.AdvertisementReceiver;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.InstanceStatus.ClockDifference;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RejectedSender;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Passes an instance's valid advertisements to its state machine, and counts and reports the rejected ones. Use it only
 * on the event loop.
 */
public final class AdvertisementAdapter {
    private final AdvertisementServices services;
    private final VirtualRouter router;
    private final AdvertisementPublisher publisher;
    private final AdvertisementAuthenticator authenticator;
    private final Consumer<String> errors;
    private final LastAdvertisement last;
    private final RejectedPackets rejected;
    private InstanceSpec spec;
    private AdvertisementFilter filter;
    private boolean addressesAgree = true;

    /** When different VIPs may be reported again. The initial value is halved so that a subtraction cannot overflow. */
    private long addressesQuietUntil = Long.MIN_VALUE / 2;

    /** @param errors receives a message when another router advertises different VIPs */
    public AdvertisementAdapter(
            AdvertisementServices services,
            VirtualRouter router,
            AdvertisementPublisher publisher,
            InstanceSpec spec,
            Consumer<String> errors) {
        this.services = services;
        this.router = router;
        this.publisher = publisher;
        this.spec = spec;
        this.errors = errors;
        this.filter = new AdvertisementFilter(spec);
        this.last = new LastAdvertisement(spec.family());
        this.rejected = new RejectedPackets(services.listener());
        this.authenticator = publisher.authenticator();
    }

    /** Applies a new spec for the same virtual router. */
    public void configure(InstanceSpec next) {
        spec = next;
        filter = new AdvertisementFilter(next);
        addressesAgree = true;
    }

    /**
     * Handles a packet with this instance's virtual router ID.
     *
     * @return why the packet was rejected, or null if it was not
     */
    public @Nullable RejectReason receive(long now, ReceivedDatagram datagram) {
        boolean knownSender = last.isFrom(datagram.sourceHigh(), datagram.sourceLow());
        RejectReason rejection = filter.read(datagram, knownSender, services.network(), authenticator);
        if (rejection == RejectReason.OWN_ADDRESS && publisher.isReflection(datagram)) {
            return null;
        }
        if (rejection != null) {
            if (!isUnrelatedMulticast(datagram)) {
                reject(now, rejection, datagram);
            }
            return rejection;
        }
        if (authenticator.wasAdvertisement()) {
            accept(now, datagram, knownSender);
        } else {
            // The packet is an HMAC challenge, or a response to another host.
            publisher.respond();
        }
        return null;
    }

    /** A unicast instance ignores multicast packets from hosts that are not its peers. */
    private boolean isUnrelatedMulticast(ReceivedDatagram datagram) {
        return filter.isUnexpectedMulticast(datagram)
                && !filter.isPeer(spec.family(), datagram.sourceHigh(), datagram.sourceLow());
    }

    private void accept(long now, ReceivedDatagram datagram, boolean knownSender) {
        AdvertisementReader advertisement = filter.advertisement();
        long high = datagram.sourceHigh();
        long low = datagram.sourceLow();
        last.remember(now, high, low, advertisement.priority());
        publisher.pauseChallenges(now);
        if (filter.comparesAddresses(knownSender)) {
            reportDifferentAddresses(now, advertisement);
        }
        router.setCanSend(!publisher.isSendingBroken());
        router.advertisementReceived(
                now, advertisement.priority(), spec.family(), high, low, advertisement.intervalNanos());
    }

    private void reject(long now, RejectReason reason, ReceivedDatagram datagram) {
        if (reason == RejectReason.HMAC_STALE) {
            rejected.recordClockDifference(now, authenticator.secondsAhead(), datagram, spec.family());
        }
        if (reason == RejectReason.HMAC_STALE || reason == RejectReason.HMAC_REPLAY) {
            // The signature is valid, so the sender gets the chance to prove that its packets are current.
            publisher.challenge(now);
        }
        rejected.record(now, reason, datagram, spec);
    }

    /** See {@link AdvertisementReceiver#isAddressee}. */
    public boolean isAddressee(RawSocket datagram) {
        boolean isMulticast =
                IpAddress.isMulticast(spec.family(), datagram.destinationHigh(), datagram.destinationLow());
        return switch (spec.transport()) {
            case Transport.Multicast _ -> isMulticast;
            case Transport.Unicast _ ->
                !isMulticast && filter.isPeer(spec.family(), datagram.sourceHigh(), datagram.sourceLow());
        };
    }

    /**
     * Returns whether a sender is exempt from being blocked in a flood. That applies to the last accepted sender and to
     * the unicast peers, and to every sender if advertisements must be signed.
     */
    public boolean mustNotBlock(long high, long low) {
        return spec.hmac().filter(hmac -> hmac.mode() == HmacMode.ENFORCE).isPresent()
                || last.isFrom(high, low)
                || filter.isPeer(spec.family(), high, low);
    }

    /** Returns the last accepted advertisement. */
    public LastAdvertisement last() {
        return last;
    }

    /** Returns the number of rejected packets, by reason. */
    public Map<RejectReason, Long> rejections() {
        return rejected.counts();
    }

    /** Returns the senders whose packets were rejected within the last Master_Down_Interval. */
    public List<RejectedSender> rejectedSenders(long now) {
        return rejected.sendersWithin(router.masterDownNanos(), now, spec.family());
    }

    /** Returns the clock difference that caused a rejection within the last Master_Down_Interval, if any. */
    public Optional<ClockDifference> clockDifference(long now) {
        return rejected.clockDifferenceWithin(router.masterDownNanos(), now);
    }

    /** Returns the last sender of a valid signature. */
    public Optional<IpAddress> lastSigner() {
        return authenticator.lastSigner();
    }

    private void reportDifferentAddresses(long now, AdvertisementReader advertisement) {
        boolean agreedBefore = addressesAgree;
        addressesAgree = filter.addressesAgree(advertisement);
        // Two alternating lists, as after a forged advertisement, must not fill the log.
        if (agreedBefore && !addressesAgree && now - addressesQuietUntil >= 0) {
            addressesQuietUntil = now + RejectCounter.QUIET_NANOS;
            errors.accept(last.from() + " advertises "
                    + advertisement.toAdvertisement().addresses() + ", not "
                    + spec.addresses().stream().map(VipAddress::address).toList());
        }
    }
}
