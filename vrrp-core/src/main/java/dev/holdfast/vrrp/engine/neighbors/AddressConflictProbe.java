package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter.Announcement;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter.Priority;
import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.AddressClaim;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Periodically probes whether another host is using one of a MASTER's VIPs, and reports conflicts to the listener. */
public final class AddressConflictProbe implements AnnounceRateLimiter.Sender {
    private final NeighborServices services;
    private final Supplier<InstanceSpec> currentSpec;
    private final AddressConflictDetector detector = new AddressConflictDetector();
    private long probeAtNanos = Long.MAX_VALUE;

    /** Creates a probe that is not started yet. */
    public AddressConflictProbe(NeighborServices services, Supplier<InstanceSpec> currentSpec) {
        this.services = services;
        this.currentSpec = currentSpec;
    }

    /** Returns when {@link #probe} is due, or {@link Long#MAX_VALUE} for never. */
    public long probeAtNanos() {
        return probeAtNanos;
    }

    /** Starts probing. The first probe waits until the failover is complete. */
    public void start(long now) {
        services.rateLimiter().forget(this);
        probeAtNanos = now + AddressConflictDetector.PROBE_NANOS;
    }

    /** Stops probing and ends all conflicts. */
    public void stop() {
        InstanceSpec spec = currentSpec.get();
        services.rateLimiter().forget(this);
        probeAtNanos = Long.MAX_VALUE;
        for (VipConflict conflict : detector.leave()) {
            services.listener().vipConflictEnded(spec, conflict);
        }
    }

    /**
     * Probes each address and ends conflicts with hosts that no longer answer.
     *
     * @return whether a conflict ended, so that the addresses should be announced again
     */
    public boolean probe(long now, List<VipAddress> addresses) {
        InstanceSpec spec = currentSpec.get();
        probeAtNanos = now + AddressConflictDetector.PROBE_NANOS;
        List<VipConflict> ended = detector.ended(now);
        for (VipConflict conflict : ended) {
            services.listener().vipConflictEnded(spec, conflict);
        }
        boolean isLastRoundQueued = services.rateLimiter().hasQueued(this);
        for (VipAddress vip : addresses) {
            // A claimed VIP goes first, because its conflict would seem to have ended if the probes were late.
            boolean isClaimed = detector.isClaimed(now, vip.address());
            if (vip.address().family() == IpFamily.IPV6) {
                var _ = send(vip);
            } else if (isClaimed || !isLastRoundQueued) {
                // Switches count ARP probes toward the same limit as announcements.
                Priority priority = isClaimed ? Priority.URGENT : Priority.ROUTINE;
                services.rateLimiter()
                        .announce(now, priority, spec.conflictDeviceOf(vip), Announcement.of(this, vip, spec));
            }
        }
        return !ended.isEmpty();
    }

    /** Sends a probe. Errors are ignored, because another probe follows, and a link that is down is reported elsewhere. */
    @Override
    public int send(VipAddress vip) {
        Link link = services.network().link(currentSpec.get().conflictDeviceOf(vip));
        if (link == null || link.mac() == 0) {
            return 0;
        }
        sendProbe(link, vip.address());
        return 1;
    }

    @Override
    public int sendQueued(VipAddress vip) {
        return send(vip);
    }

    private void sendProbe(Link link, IpAddress vip) {
        switch (vip.family()) {
            case IPV4 -> services.neighborSocket().probe(link.index(), link.macBytes(), vip);
            case IPV6 -> {
                IpAddress linkLocal = linkLocal(link);
                if (linkLocal != null) {
                    services.neighborSocket().solicit(link.index(), link.macBytes(), linkLocal, vip);
                }
            }
        }
    }

    /**
     * Returns a source address for neighbor solicitations. It must not be a VIP, or the other host would not send its
     * response here.
     */
    private @Nullable IpAddress linkLocal(Link link) {
        for (HostAddress entry : services.network().addresses(link.index(), IpFamily.IPV6)) {
            IpAddress address = entry.address();
            if (address.isLinkLocal()
                    && entry.isUsable()
                    && !services.isVirtual().test(link.name(), address)) {
                return address;
            }
        }
        return null;
    }

    /**
     * Handles another host's claim to one of the VIPs.
     *
     * @return whether to defend the VIP by announcing it (RFC 5227 section 2.4). Only the first claim after a pause is
     *     answered, because an endless exchange of announcements would disrupt the neighbors more
     */
    public boolean claimReceived(long now, AddressClaim claim) {
        InstanceSpec spec = currentSpec.get();
        IpAddress address = claim.address();
        boolean isFirstClaim = !detector.isClaimed(now, address);
        @Nullable
        VipConflict newConflict = detector.claimed(
                now,
                address,
                claim.mac(),
                claim.macText(),
                spec.advertisementInterval().toNanos());
        if (newConflict != null) {
            services.listener().vipConflict(spec, newConflict);
        }
        return isFirstClaim;
    }

    /** Returns whether there is a conflict in which the other host has answered the last probe. */
    public boolean hasActiveConflict(long now) {
        return detector.hasActiveConflict(now);
    }

    /** Returns the current conflicts. */
    public List<VipConflict> current() {
        return detector.current();
    }

    /** Returns the total number of conflicts. */
    public long totalCount() {
        return detector.count();
    }
}
