package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.ReceiveChecks;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.RejectReason;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Validates received packets against an instance's configuration, without allocating memory. */
public final class AdvertisementFilter {
    private final AdvertisementReader reader = new AdvertisementReader();
    private final IpFamily ownFamily;
    private final VrrpVersion version;
    private final Authentication authentication;
    private final long intervalNanos;

    /** The unicast peers, or null if the instance uses multicast. */
    private final Transport.Peer @Nullable [] peers;

    private final boolean peersOnly;

    /** The multicast group, or null if the instance uses unicast. */
    private final @Nullable IpAddress group;

    private final ReceiveChecks checks;
    private final List<IpAddress> addresses;
    private final boolean hasExcluded;

    /** Creates the checks that a spec asks for. */
    public AdvertisementFilter(InstanceSpec spec) {
        this.ownFamily = spec.family();
        this.version = spec.version();
        this.authentication = spec.authentication();
        this.intervalNanos = spec.advertisementInterval().toNanos();
        Transport.Unicast unicast = spec.transport() instanceof Transport.Unicast found ? found : null;
        this.peers = unicast == null ? null : unicast.peers().toArray(Transport.Peer[]::new);
        this.peersOnly = unicast != null && unicast.peersOnly();
        this.group = spec.transport() instanceof Transport.Multicast multicast ? multicast.group(spec.family()) : null;
        this.checks = spec.receiveChecks();
        this.addresses = spec.addresses().stream().map(VipAddress::address).toList();
        this.hasExcluded = !spec.excludedAddresses().isEmpty();
    }

    /**
     * Checks a packet's TTL and destination, its sender, its format, its settings and its signature, in that order.
     *
     * @param knownSender whether the sender is that of the last accepted advertisement
     * @return why the packet was rejected, or null if it is valid and available from {@link #advertisement}
     */
    public @Nullable RejectReason read(
            ReceivedDatagram datagram,
            boolean knownSender,
            HostNetwork network,
            AdvertisementAuthenticator authenticator) {
        long sourceHigh = datagram.sourceHigh();
        long sourceLow = datagram.sourceLow();
        long destinationHigh = datagram.destinationHigh();
        long destinationLow = datagram.destinationLow();
        RejectReason rejection =
                checkPath(ownFamily, sourceHigh, sourceLow, destinationHigh, destinationLow, datagram.hopLimit());
        if (rejection == null && network.isHostAddress(datagram.ifindex(), ownFamily, sourceHigh, sourceLow)) {
            rejection = RejectReason.OWN_ADDRESS;
        }
        if (rejection == null) {
            rejection = reader.read(
                    datagram.datagram(),
                    ownFamily,
                    sourceHigh,
                    sourceLow,
                    destinationHigh,
                    destinationLow,
                    authenticator.acceptsTrailers());
        }
        if (rejection == null) {
            rejection = check(reader, ownFamily, sourceHigh, sourceLow, knownSender);
        }
        if (rejection == null && isUnexpectedMulticast(datagram) && reader.isForeignRouter(addresses)) {
            // Even a peer may use this ID for an unrelated multicast router.
            rejection = RejectReason.FOREIGN_ROUTER;
        }
        // The signature comes last, because it is the most expensive check, and it updates the sequence numbers.
        return rejection == null ? authenticator.verify(reader, sourceHigh, sourceLow) : rejection;
    }

    /** Returns whether a packet was sent by multicast although this instance uses unicast. */
    boolean isUnexpectedMulticast(ReceivedDatagram datagram) {
        return peers != null && IpAddress.isMulticast(ownFamily, datagram.destinationHigh(), datagram.destinationLow());
    }

    /** Returns the advertisement that {@link #read} has just accepted. */
    public AdvertisementReader advertisement() {
        return reader;
    }

    /**
     * Checks the TTL and the destination of a datagram.
     *
     * @return null if both are allowed, else TTL or DESTINATION
     */
    @Nullable
    RejectReason checkPath(
            IpFamily family, long sourceHigh, long sourceLow, long destinationHigh, long destinationLow, int hopLimit) {
        Transport.Peer peer = peer(family, sourceHigh, sourceLow);
        // A unicast instance that accepts senders other than its peers does so with any TTL.
        int nonPeerMin = peers == null || peersOnly ? Advertisement.HOP_LIMIT : 0;
        int min = peer == null ? nonPeerMin : peer.minHopLimit();
        int max = peer == null ? Advertisement.HOP_LIMIT : peer.maxHopLimit();
        if (hopLimit < min || hopLimit > max) {
            return RejectReason.TTL;
        }
        IpAddress wanted = group;
        if (wanted == null || (wanted.low() == destinationLow && wanted.high() == destinationHigh)) {
            return null;
        }
        // A multicast instance never accepts another group, but accepts unicast packets unless it is strict.
        return checks.strict() || IpAddress.isMulticast(family, destinationHigh, destinationLow)
                ? RejectReason.DESTINATION
                : null;
    }

    /**
     * Compares the reader's current message with the instance's configuration.
     *
     * @param knownSender whether the sender is that of the last accepted advertisement
     * @return null if it fits, else VERSION, AUTH_TYPE, AUTH_DATA, ADVERTISEMENT_INTERVAL, UNKNOWN_PEER, ADDRESS_LIST
     *     or FOREIGN_ROUTER
     */
    @Nullable
    RejectReason check(
            AdvertisementReader advertisement, IpFamily family, long sourceHigh, long sourceLow, boolean knownSender) {
        if (advertisement.version() != version) {
            return RejectReason.VERSION;
        }
        RejectReason rejection = advertisement.authenticate(authentication);
        if (rejection != null) {
            return rejection;
        }
        // RFC 3768 section 7.1; version 3 adopts the interval instead.
        if (version == VrrpVersion.V2 && advertisement.intervalNanos() != intervalNanos) {
            return RejectReason.ADVERTISEMENT_INTERVAL;
        }
        Transport.Peer peer = peer(family, sourceHigh, sourceLow);
        if (peersOnly && peer == null) {
            return RejectReason.UNKNOWN_PEER;
        }
        if (!comparesAddresses(knownSender)) {
            return null;
        }
        if (checks.strict() && !addressesAgree(advertisement)) {
            return RejectReason.ADDRESS_LIST;
        }
        return peer == null && isForeign(advertisement, knownSender) ? RejectReason.FOREIGN_ROUTER : null;
    }

    /**
     * Returns whether the advertisement comes from an unrelated virtual router. An instance with excluded addresses
     * keeps trusting a known sender, because those addresses are not advertised, and may be the only shared ones.
     */
    private boolean isForeign(AdvertisementReader advertisement, boolean knownSender) {
        return !(knownSender && hasExcluded) && advertisement.isForeignRouter(addresses);
    }

    /** Returns whether that address is one of the configured peers. */
    public boolean isPeer(IpFamily family, long sourceHigh, long sourceLow) {
        return peer(family, sourceHigh, sourceLow) != null;
    }

    private Transport.@Nullable Peer peer(IpFamily family, long sourceHigh, long sourceLow) {
        if (peers == null) {
            return null;
        }
        for (Transport.Peer peer : peers) {
            IpAddress address = peer.address();
            if (address.low() == sourceLow && address.high() == sourceHigh && address.family() == family) {
                return peer;
            }
        }
        return null;
    }

    /**
     * Returns whether to compare the address list. This depends on whether the sender also sent the last advertisement.
     */
    public boolean comparesAddresses(boolean knownSender) {
        return !(knownSender && checks.skipKnownSender());
    }

    /** Returns whether the advertisement lists exactly the configured VIPs. */
    public boolean addressesAgree(AdvertisementReader advertisement) {
        return advertisement.hasExactly(addresses);
    }
}
