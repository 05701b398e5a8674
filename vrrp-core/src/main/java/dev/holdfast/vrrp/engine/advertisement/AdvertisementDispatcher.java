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
    private static final int MAX_BATCH_PACKETS = 16;

    /** The maximum number of queued packets to read before a timer expires, which is one per virtual router ID. */
    private static final int MAX_DRAIN_PACKETS = 256;

    private static final int VRID_COUNT = 256;

    /** The maximum number of blocked senders. Further forged senders cost CPU time. */
    private static final int MAX_BLOCKED_SENDERS = 16;

    private final AdvertisementServices services;
    private final String interfaceName;
    private final IpFamily family;
    private final @Nullable AdvertisementReceiver[] byVrid = new @Nullable AdvertisementReceiver[VRID_COUNT];
    /** Additional instances that use the ID of one in {@link #byVrid} with different unicast peers, which is rare. */
    private final List<AdvertisementReceiver> sharingVrid = new ArrayList<>();

    private final RejectCounter rejections = new RejectCounter();
    private final AddressClaimDispatcher claims;

    /** Limits packets that belong to no local instance. In a flood, the kernel only passes the IDs in use here. */
    private final FloodLimiter strayLimiter;

    private boolean ownVridsOnly;

    /** Limits rejected advertisements that have the ID of a local instance. In a flood, their sender is blocked. */
    private final FloodLimiter rejectionLimiter;

    private final Set<IpAddress> blockedSenders = new HashSet<>();

    // The two halves of the last rejected sender's address, which avoid an allocation for each packet.
    private long lastRejectedHigh;
    private long lastRejectedLow;

    private int instanceCount;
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
        instanceCount++;
        claims.attach(instance);
        groupsChanged = true;
        updateKernelFilter();
    }

    /** Removes an instance; returns true if it was the last one. */
    public boolean detach(AdvertisementReceiver instance) {
        int vrid = instance.spec().virtualRouterId();
        if (!sharingVrid.remove(instance)) {
            // Promote another instance with the same ID, if there is one.
            byVrid[vrid] = sharingVrid.stream()
                    .filter(other -> other.spec().virtualRouterId() == vrid)
                    .findFirst()
                    .orElse(null);
            sharingVrid.remove(byVrid[vrid]);
        }
        claims.detach(instance);
        groupsChanged = true;
        return --instanceCount == 0;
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
                watch = services.watches()
                        .watch(current.fd(), () -> read(/* fromOwnerSocket= */ false, MAX_BATCH_PACKETS));
                groupsChanged = true;
            }
            if (groupsChanged) {
                unicastOnly =
                        receivers().allMatch(instance -> instance.spec().transport() instanceof Transport.Unicast);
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
        receivers().forEach(instance -> {
            if (instance.spec().transport() instanceof Transport.Multicast multicast) {
                groups.add(multicast.group(family));
            } else {
                groups.add(new Transport.Multicast(Optional.empty()).group(family));
            }
        });
        return groups;
    }

    private Stream<AdvertisementReceiver> receivers() {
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
        List<IpAddress> held = receivers()
                .flatMap(instance -> instance.addresses().stream())
                .map(VipAddress::address)
                .filter(address -> address.family() == family && !blockedSenders.contains(address))
                .toList();
        try {
            RawSocket opened = RawSocket.openForLocalSources(services.libc(), open.ifindex(), held);
            ownerSocket = opened;
            ownerWatch =
                    services.watches().watch(opened.fd(), () -> read(/* fromOwnerSocket= */ true, MAX_BATCH_PACKETS));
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

    /** Reads and dispatches the queued packets, up to {@value #MAX_DRAIN_PACKETS}. */
    public void drain() {
        read(/* fromOwnerSocket= */ false, MAX_DRAIN_PACKETS);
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

    private void dispatch(long now, RawSocket packet) {
        ByteBuffer datagram = packet.datagram();
        // The instance checks the TTL, so that it also counts the rejection.
        RejectReason rejection = packet.readHeader();
        if (rejection != null) {
            reject(now, rejection, "a datagram of " + datagram.remaining() + " bytes");
            return;
        }
        int vrid = AdvertisementReader.peekVirtualRouterId(datagram);
        if (vrid < 0) {
            reject(now, RejectReason.TRUNCATED, "from " + source(packet));
            return;
        }
        AdvertisementReceiver instance = byVrid[vrid];
        if (instance == null) {
            // Unicast instances also join the multicast group, where the traffic of unrelated routers is no error.
            boolean overheard =
                    unicastOnly && IpAddress.isMulticast(family, packet.destinationHigh(), packet.destinationLow());
            if (overheard || ProbePacket.isProbe(datagram)) {
                strayLimiter.countPacket(now);
            } else {
                reject(now, RejectReason.UNKNOWN_VRID, vrid + " from " + source(packet));
            }
            return;
        }
        for (int i = 0; i < sharingVrid.size(); i++) {
            AdvertisementReceiver other = sharingVrid.get(i);
            if (other.spec().virtualRouterId() == vrid && other.isAddressee(packet)) {
                instance = other;
            }
        }
        long sourceHigh = packet.sourceHigh();
        long sourceLow = packet.sourceLow();
        boolean onLink = packet.hopLimit() == Advertisement.HOP_LIMIT;
        boolean rejected = instance.received(now, packet) != null;
        if (rejected && onLink) {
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
        boolean exempt = receivers().anyMatch(instance -> instance.mustNotBlock(lastRejectedHigh, lastRejectedLow));
        if (!exempt && blockedSenders.size() < MAX_BLOCKED_SENDERS) {
            blockedSenders.add(new IpAddress(family, lastRejectedHigh, lastRejectedLow));
            // The next claim reopens the socket for the other claimants.
            closeOwnerSocket();
            updateKernelFilter();
        }
    }

    private void unblockSenders() {
        blockedSenders.clear();
        closeOwnerSocket();
        updateKernelFilter();
    }

    private void setOwnVridsOnly(boolean enabled) {
        ownVridsOnly = enabled;
        updateKernelFilter();
    }

    private void updateKernelFilter() {
        RawSocket open = socket;
        if (open != null) {
            int[] own = IntStream.range(0, VRID_COUNT)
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

    private IpAddress source(RawSocket packet) {
        return new IpAddress(family, packet.sourceHigh(), packet.sourceLow());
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
        RejectReason received(long now, ReceivedDatagram packet);

        /** Returns whether the datagram is for this instance, when several share a virtual router ID. */
        boolean isAddressee(RawSocket datagram);

        /** Returns whether the flood filter must let this sender pass. */
        boolean mustNotBlock(long sourceHigh, long sourceLow);
    }
}
