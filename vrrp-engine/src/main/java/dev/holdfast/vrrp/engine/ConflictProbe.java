package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.netlink.HostAddress;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.wire.AddressClaim;
import dev.holdfast.vrrp.wire.IpAddress;
import dev.holdfast.vrrp.wire.IpFamily;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Probes for other holders of a MASTER's addresses and reports them. */
final class ConflictProbe {
    private final EngineServices host;
    private final ConflictWatch watch = new ConflictWatch();
    private long probeAtNanos = Long.MAX_VALUE;

    ConflictProbe(EngineServices host) {
        this.host = host;
    }

    /** When {@link #probe} is due; {@link Long#MAX_VALUE}: never. */
    long probeAtNanos() {
        return probeAtNanos;
    }

    /** Starts probing. The first probe waits until the take-over is complete. */
    void start(long now) {
        probeAtNanos = now + ConflictWatch.PROBE_NANOS;
    }

    /** Stops probing and ends all conflicts. */
    void stop(InstanceSpec spec) {
        probeAtNanos = Long.MAX_VALUE;
        for (VipConflict over : watch.leave()) {
            host.listener().vipConflictEnded(spec, over);
        }
    }

    /**
     * Probes each address and ends conflicts with hosts that no longer answer.
     *
     * @return whether a conflict ended, so that the addresses should be announced again
     */
    boolean probe(long now, InstanceSpec spec, List<VipAddress> addresses) {
        probeAtNanos = now + ConflictWatch.PROBE_NANOS;
        List<VipConflict> ended = watch.ended(now);
        for (VipConflict over : ended) {
            host.listener().vipConflictEnded(spec, over);
        }
        // Ignore send errors: another probe follows, and a link that is down is reported elsewhere.
        for (VipAddress vip : addresses) {
            Link link = host.network().link(spec.claimsDeviceOf(vip));
            if (link != null && link.mac() != 0) {
                switch (vip.address().family()) {
                    case IPV4 -> host.arp().probe(link.index(), link.macBytes(), vip.address());
                    case IPV6 -> {
                        IpAddress linkLocal = linkLocal(link);
                        if (linkLocal != null) {
                            host.arp().solicit(link.index(), link.macBytes(), linkLocal, vip.address());
                        }
                    }
                }
            }
        }
        return !ended.isEmpty();
    }

    /** The address for answers; only this host has it. */
    private @Nullable IpAddress linkLocal(Link link) {
        for (HostAddress entry : host.network().addresses(link.index(), IpFamily.IPV6)) {
            IpAddress address = entry.address();
            if (address.isLinkLocal() && entry.isUsable() && !host.isVirtual().test(link.name(), address)) {
                return address;
            }
        }
        return null;
    }

    /**
     * Somebody claims one of the addresses.
     *
     * @return whether to defend the address (RFC 5227 section 2.4). Only the first claim after a pause is answered,
     *     because an endless exchange would harm the neighbours more
     */
    boolean heard(long now, InstanceSpec spec, AddressClaim claim) {
        IpAddress address = claim.address();
        boolean first = !watch.isClaimed(now, address);
        @Nullable
        VipConflict found = watch.claimed(
                now,
                address,
                claim.mac(),
                claim.macText(),
                spec.advertInterval().toNanos());
        if (found != null) {
            host.listener().vipConflict(spec, found);
        }
        return first;
    }

    /** Whether there is a conflict now. */
    boolean isOpen(long now) {
        return watch.isOpen(now);
    }

    List<VipConflict> current() {
        return watch.current();
    }

    long found() {
        return watch.count();
    }
}
