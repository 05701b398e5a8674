package dev.holdfast.vrrp.engine.advertisement;

import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.loop.DescriptorWatcher;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.FloodLimiter;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimDispatcher;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimDispatcher.ClaimReceiver;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.AdvertisementReader;
import dev.holdfast.vrrp.wire.RejectReason;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Owns the raw socket that the instances of one address family share on an interface, and dispatches each packet to its
 * instance. It reopens the socket if the interface is recreated, and makes the kernel drop packet floods.
 *
 * <p>While another host claims one of this host's VIPs, a second socket is open. That host may be the address owner and
 * send its advertisements from the VIP, and the kernel drops packets with a local source address before they reach the
 * first socket.
 */
public final class AdvertisementDispatcher {
    /**
     * The maximum number of packets to read at a time, so that a flood cannot delay the timers. Before the JIT compiler
     * has run, checking one signature takes up to 0.4 ms.
     */
    private static final int BATCH = 16;

    /** The maximum number of queued packets to read before a timer expires, which is one per virtual router ID. */
    private static final int BACKLOG = 256;

    private static final int VRIDS = 256;

    /** The maximum number of blocked senders. Further forged senders cost CPU time. */
    private static final int MAX_BLOCKED_SENDERS = 16;

    private final AdvertisementServices services;
    private final String interfaceName;
    private final IpFamily family;
    private final @Nullable AdvertisementReceiver[] byVrid = new @Nullable AdvertisementReceiver[VRIDS];
    /** Additional instances that use the ID of one in {@link #byVrid} with different unicast peers, which is rare. */
    private final List<AdvertisementReceiver> sharingVrid = new ArrayList<>();

    private final RejectCounter rejections = new RejectCounter();
    private final AddressClaimDispatcher claims;
    private final FloodLimiter strayLimiter;
    private boolean ownVridsOnly;

    /** Limits rejected advertisements that have the id of a local instance. */
    private final FloodLimiter rejectionLimiter;

    private final Set<IpAddress> blockedSenders = new HashSet<>();
    private long lastRejectedHigh;
    private long lastRejectedLow;
    private int instances;
    private boolean unicastOnly;
    private boolean groupsChanged;
    private @Nullable RawSocket socket;
    private DescriptorWatcher.@Nullable Watch watch;
    private @Nullable RawSocket ownerSocket;
    private DescriptorWatcher.@Nullable Watch ownerWatch;
    private @Nullable String fault;

    /** Creates a dispatcher that has no socket until {@link #updateLink} is called. */
    public AdvertisementDispatcher(AdvertisementServices services, String interfaceName, IpFamily family) {
        this.services = services;
        this.interfaceName = interfaceName;
        this.family = family;
        this.claims = new AddressClaimDispatcher(services, interfaceName);
        this.strayLimiter =
                new FloodLimiter(services.timers(), () -> setOwnVridsOnly(true), () -> setOwnVridsOnly(false));
        this.rejectionLimiter =
                new FloodLimiter(services.timers(), this::blockLastRejectedSender, this::unblockSenders);
    }

    /** Adds an instance, which then receives the datagrams with its virtual router ID. */
    public void attach(AdvertisementReceiver instance) {
        int vrid = instance.spec().virtualRouterId();
        if (byVrid[vrid] == null) {
            byVrid[vrid] = instance;
        } else {
            sharingVrid.add(instance);
        }
        instances++;
        claims.attach(instance);
        groupsChanged = true;
        filter();
    }

    /** Removes an instance; returns true if it was the last one. */
    public boolean detach(AdvertisementReceiver instance) {
        int vrid = instance.spec().virtualRouterId();
        if (!sharingVrid.remove(instance)) {
            byVrid[vrid] = sharingVrid.stream()
                    .filter(other -> other.spec().virtualRouterId() == vrid)
                    .findFirst()
                    .orElse(null);
            sharingVrid.remove(byVrid[vrid]);
        }
        claims.detach(instance);
        groupsChanged = true;
        return --instances == 0;
    }

    /** Opens, closes or reopens the socket to match the current link, which is null if the interface does not exist. */
    void updateLink(@Nullable Link link) {
        claims.updateLink(link);
        RawSocket current = socket;
        if (current != null && (link == null || link.index() != current.ifindex())) {
            closeSocket();
            current = null;
        }
        fault = null;
        if (link == null) {
            return;
        }
        try {
            if (current == null) {
                current = RawSocket.open(services.libc(), family, link.index());
                socket = current;
                watch = services.watches().watch(current.fd(), () -> read(/* fromOwnerSocket= */ false, BATCH));
                groupsChanged = true;
            }
            if (groupsChanged) {
                unicastOnly = all().allMatch(instance -> instance.spec().transport() instanceof Transport.Unicast);
                current.setGroups(groups());
                groupsChanged = false;
            }
        } catch (SystemCallException e) {
            fault = "interface " + interfaceName + ": " + e.getMessage();
        }
    }

    /**
     * Returns the multicast groups to join. A unicast instance joins the standard group, because a peer may still be
     * configured for multicast.
     */
    private Set<IpAddress> groups() {
        Set<IpAddress> groups = new LinkedHashSet<>();
        all().forEach(instance -> {
            if (instance.spec().transport() instanceof Transport.Multicast multicast) {
                groups.add(multicast.group(family));
            } else {
                groups.add(new Transport.Multicast(Optional.empty()).group(family));
            }
        });
        return groups;
    }

    private Stream<AdvertisementReceiver> all() {
        return Stream.concat(Stream.of(byVrid).filter(Objects::nonNull), sharingVrid.stream());
    }

    /** Notes that an instance's addresses or group changed; the next {@link #updateLink} applies it. */
    public void specChanged() {
        // The next claim reopens the socket with the current addresses.
        closeOwnerSocket();
        claims.addressesChanged();
        groupsChanged = true;
    }

    /** Returns why the socket is unusable, or null if it works. */
    @Nullable
    String fault() {
        return fault;
    }

    /** Returns whether {@link #updateLink} fully succeeded. */
    boolean isComplete() {
        return fault == null && claims.isComplete();
    }

    /** Returns the socket, or null if it is not open. */
    public @Nullable RawSocket socket() {
        return socket;
    }

    /** Starts listening for advertisements from addresses held here, because another host claims one of them. */
    public void openOwnerSocket() {
        RawSocket open = socket;
        // Over IPv6 the kernel does not drop packets with a local source.
        if (open == null || ownerSocket != null || family != IpFamily.IPV4) {
            return;
        }
        List<IpAddress> held = all().flatMap(instance -> instance.addresses().stream())
                .map(VipAddress::address)
                .filter(address -> address.family() == family && !blockedSenders.contains(address))
                .toList();
        try {
            RawSocket opened = RawSocket.openForLocalSources(services.libc(), open.ifindex(), held);
            ownerSocket = opened;
            ownerWatch = services.watches().watch(opened.fd(), () -> read(/* fromOwnerSocket= */ true, BATCH));
        } catch (SystemCallException e) {
            // The next claim tries again.
            closeOwnerSocket();
        }
    }

    /** Closes the second socket. After a release, the first socket receives the advertisements from those addresses. */
    public void closeOwnerSocket() {
        if (ownerWatch != null) {
            ownerWatch.end();
            ownerWatch = null;
        }
        if (ownerSocket != null) {
            ownerSocket.close();
            ownerSocket = null;
        }
    }

    /** Reads and dispatches the queued packets, up to {@value #BACKLOG}. */
    public void drain() {
        read(/* fromOwnerSocket= */ false, BACKLOG);
    }

    private void read(boolean fromOwnerSocket, int limit) {
        for (int i = 0; i < limit; i++) {
            // Handling a datagram may have closed the socket.
            RawSocket open = fromOwnerSocket ? ownerSocket : socket;
            if (open == null) {
                return;
            }
            // After an error (the link went down), epoll reports the socket again if it has more data.
            if (open.receive() < 0) {
                return;
            }
            dispatch(EngineLoop.now(), open);
        }
    }

    private void dispatch(long now, RawSocket from) {
        ByteBuffer datagram = from.datagram();
        // The instance checks the TTL, so that it also counts the rejection.
        RejectReason rejection = from.readHeader();
        if (rejection != null) {
            reject(now, rejection, "a datagram of " + datagram.remaining() + " bytes");
            return;
        }
        int vrid = AdvertisementReader.peekVirtualRouterId(datagram);
        if (vrid < 0) {
            reject(now, RejectReason.TRUNCATED, "from " + source(from));
            return;
        }
        AdvertisementReceiver instance = byVrid[vrid];
        if (instance == null) {
            boolean overheard =
                    unicastOnly && IpAddress.isMulticast(family, from.destinationHigh(), from.destinationLow());
            if (overheard || ProbePacket.isProbe(datagram)) {
                strayLimiter.countPacket(now);
            } else {
                reject(now, RejectReason.UNKNOWN_VRID, vrid + " from " + source(from));
            }
            return;
        }
        for (int i = 0; i < sharingVrid.size(); i++) {
            AdvertisementReceiver other = sharingVrid.get(i);
            if (other.spec().virtualRouterId() == vrid && other.isAddressee(from)) {
                instance = other;
            }
        }
        long sourceHigh = from.sourceHigh();
        long sourceLow = from.sourceLow();
        boolean onLink = from.hopLimit() == Advertisement.HOP_LIMIT;
        if (instance.received(now, from) != null && onLink) {
            lastRejectedHigh = sourceHigh;
            lastRejectedLow = sourceLow;
            rejectionLimiter.countPacket(now);
        }
    }

    /**
     * Blocks the sender of the last rejected packet, which is most likely the source of the flood. Because source
     * addresses can be forged, this only applies where an attacker could become MASTER anyway: on the local link, and
     * without signed advertisements.
     */
    private void blockLastRejectedSender() {
        boolean known = all().anyMatch(instance -> instance.mustNotBlock(lastRejectedHigh, lastRejectedLow));
        if (!known && blockedSenders.size() < MAX_BLOCKED_SENDERS) {
            blockedSenders.add(new IpAddress(family, lastRejectedHigh, lastRejectedLow));
            // The next claim reopens the socket for the other claimants.
            closeOwnerSocket();
            filter();
        }
    }

    private void unblockSenders() {
        blockedSenders.clear();
        closeOwnerSocket();
        filter();
    }

    private void setOwnVridsOnly(boolean enabled) {
        ownVridsOnly = enabled;
        filter();
    }

    private void filter() {
        RawSocket open = socket;
        if (open != null) {
            int[] own = IntStream.range(0, VRIDS)
                    .filter(vrid -> byVrid[vrid] != null)
                    .toArray();
            open.setFilter(ownVridsOnly ? own : null, blockedSenders);
        }
    }

    private void reject(long now, RejectReason reason, String detail) {
        strayLimiter.countPacket(now);
        if (rejections.count(reason, now)) {
            services.listener().rejected(interfaceName, reason, detail);
        }
    }

    private IpAddress source(RawSocket from) {
        return new IpAddress(family, from.sourceHigh(), from.sourceLow());
    }

    /** Returns the counts of rejected packets that could not be attributed to an instance. */
    public Map<RejectReason, Long> rejected() {
        return rejections.counts();
    }

    /** Closes all sockets. */
    public void close() {
        claims.close();
        closeSocket();
    }

    private void closeSocket() {
        closeOwnerSocket();
        if (watch != null) {
            watch.end();
            watch = null;
        }
        if (socket != null) {
            socket.close();
            socket = null;
        }
    }

    /** An instance, as the dispatcher sees it. */
    public interface AdvertisementReceiver extends ClaimReceiver {
        /** Handles a packet with this instance's virtual router ID, and returns why it was rejected, or null. */
        @Nullable
        RejectReason received(long now, ReceivedDatagram from);

        /** Returns whether the datagram is for this instance, when several share a virtual router ID. */
        boolean isAddressee(RawSocket datagram);

        /** Returns whether the flood filter must let this sender pass. */
        boolean mustNotBlock(long sourceHigh, long sourceLow);
    }
}
