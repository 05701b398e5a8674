package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.advertisement.AdvertisementDispatcher.AdvertisementReceiver;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.InstanceStatus.ClockDifference;
import dev.holdfast.vrrp.engine.status.InstanceStatus.RejectedSender;
import dev.holdfast.vrrp.fsm.VirtualRouter;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.RejectReason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Passes the advertisements that one instance accepts to its state machine, and reports the others. Use it only on the event loop. */
public final class AdvertisementAdapter {
    private final AdvertisementServices services;
    private final VirtualRouter router;
    private final AdvertisementPublisher publisher;
    private final Consumer<String> errors;
    private final LastAdvertisement last;
    private final RejectCounter rejections = new RejectCounter();
    private final RejectedSenders rejectedSenders = new RejectedSenders();
    private InstanceSpec spec;
    private AdvertisementFilter filter;
    private boolean addressesAgree = true;
    private long addressesQuietUntil = Long.MIN_VALUE / 2;
    private @Nullable ClockDifference clock;
    private long clockAtNanos;

    /** @param errors receives a sentence when another router lists other addresses */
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
    }

    /** Applies a new spec for the same virtual router. */
    public void configure(InstanceSpec changed) {
        spec = changed;
        filter = new AdvertisementFilter(changed);
        addressesAgree = true;
    }

    /**
     * Handles a datagram with this instance's virtual router id. Allocates nothing.
     * @return why it was refused, or null
     */
    public @Nullable RejectReason receive(long now, ReceivedDatagram from) {
        long high = from.sourceHigh();
        long low = from.sourceLow();
        boolean known = last.isFrom(high, low);
        RejectReason rejection = filter.read(from, known, services.network(), publisher.signer());
        if (rejection == RejectReason.OWN_ADDRESS && publisher.isReflection(from)) {
            return null;
        }
        if (rejection != null) {
            // Strangers in the group are no concern of a unicast instance.
            if (!filter.isUnexpectedMulticast(from) || filter.isPeer(spec.family(), high, low)) {
                reject(now, rejection, high, low, from.hopLimit());
            }
        } else if (publisher.signer().isAdvertisement()) {
            AdvertisementReader advertisement = filter.advertisement();
            last.remember(now, high, low, advertisement.priority());
            publisher.pauseChallenges(now);
            if (filter.comparesAddresses(known)) {
                compareAddresses(now, advertisement);
            }
            router.setCanSend(!publisher.isSendingBroken());
            router.advertisementReceived(
                    now, advertisement.priority(), spec.family(), high, low, advertisement.intervalNanos());
        } else {
            publisher.respond();
        }
        return rejection;
    }

    /** See {@link AdvertisementReceiver#isAddressee}. */
    public boolean isAddressee(RawSocket datagram) {
        boolean group = IpAddress.isMulticast(spec.family(), datagram.destinationHigh(), datagram.destinationLow());
        return switch (spec.transport()) {
            case Transport.Multicast _ -> group;
            case Transport.Unicast _ ->
                !group && filter.isPeer(spec.family(), datagram.sourceHigh(), datagram.sourceLow());
        };
    }

    /** Whether the flood filter must let this sender pass: the last sender, a peer, or anybody if advertisements must be signed. */
    public boolean mustNotBlock(long high, long low) {
        return spec.hmac().filter(hmac -> hmac.mode() == HmacMode.ENFORCE).isPresent()
                || last.isFrom(high, low)
                || filter.isPeer(spec.family(), high, low);
    }

    /** The last accepted advertisement. */
    public LastAdvertisement last() {
        return last;
    }

    /** How many datagrams were refused, by reason. */
    public Map<RejectReason, Long> rejections() {
        return rejections.counts();
    }

    /** The senders that were refused within Master_Down_Interval. A host that is silent for longer counts as gone. */
    public List<RejectedSender> rejectedSenders(long now) {
        return rejectedSenders.within(router.masterDownNanos(), now, spec.family());
    }

    /** The clock difference in a signed advertisement within Master_Down_Interval. */
    public Optional<ClockDifference> clockDifference(long now) {
        return Optional.ofNullable(now - clockAtNanos <= router.masterDownNanos() ? clock : null);
    }

    /** Who last sent a valid signature. */
    public Optional<IpAddress> lastSigner() {
        return publisher.signer().lastSigner();
    }

    /** Counts a refused datagram and reports it, with a rate limit. */
    private void reject(long now, RejectReason rejection, long high, long low, int ttl) {
        if (rejection == RejectReason.HMAC_STALE) {
            recordClockDifference(now, high, low);
        }
        if (rejection == RejectReason.HMAC_STALE || rejection == RejectReason.HMAC_REPLAY) {
            publisher.challenge(now);
        }
        rejectedSenders.remember(now, rejection, high, low);
        if (rejections.count(rejection, now)) {
            String from = "from " + new IpAddress(spec.family(), high, low);
            String detail = switch (rejection) {
                case TTL -> from + ", TTL " + ttl;
                case FOREIGN_ROUTER ->
                    from + ", which lists none of this instance's VIPs; give each virtual router a unique ID";
                case HMAC_STALE -> String.valueOf(clock);
                default -> from;
            };
            services.listener().rejected(spec.name(), rejection, detail);
        }
    }

    private void recordClockDifference(long now, long high, long low) {
        ClockDifference known = clock;
        int seconds = publisher.signer().secondsAhead();
        if (known == null
                || known.secondsAhead() != seconds
                || known.host().high() != high
                || known.host().low() != low) {
            clock = new ClockDifference(new IpAddress(spec.family(), high, low), seconds);
        }
        clockAtNanos = now;
    }

    private void compareAddresses(long now, AdvertisementReader advertisement) {
        boolean agreed = addressesAgree;
        addressesAgree = filter.addressesAgree(advertisement);
        // Two alternating lists, as after a forged advertisement, must not fill the log.
        if (agreed && !addressesAgree && now - addressesQuietUntil >= 0) {
            addressesQuietUntil = now + RejectCounter.QUIET_NANOS;
            errors.accept(last.from() + " advertises "
                    + advertisement.toAdvertisement().addresses() + ", not "
                    + spec.addresses().stream().map(VipAddress::address).toList());
        }
    }
}
