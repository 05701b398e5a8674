package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Ipv6Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.RejectReason;
import org.jspecify.annotations.Nullable;

/**
 * A raw IPv6 socket. Its data has no IP header, so the destination and the hop limit arrive as control messages; see
 * ipv6(7). The engine computes the checksum itself, because with IPV6_CHECKSUM the kernel would drop invalid packets
 * before they could be counted.
 */
final class Ipv6Socket extends RawSocket {
    private final Ipv6Layouts.ReceiveMessage inbox = new Ipv6Layouts.ReceiveMessage(arena, buffer);

    Ipv6Socket(Libc libc, int ifindex) {
        super(libc, socket(libc, Linux.AF_INET6), ifindex);
    }

    @Override
    void configure() {
        setRequiredOption("IPV6_MULTICAST_ALL", Linux.IPPROTO_IPV6, Linux.IPV6_MULTICAST_ALL, 0);
        setRequiredOption("IPV6_UNICAST_HOPS", Linux.IPPROTO_IPV6, Linux.IPV6_UNICAST_HOPS, Advertisement.HOP_LIMIT);
        setRequiredOption(
                "IPV6_MULTICAST_HOPS", Linux.IPPROTO_IPV6, Linux.IPV6_MULTICAST_HOPS, Advertisement.HOP_LIMIT);
        setRequiredOption("IPV6_MULTICAST_LOOP", Linux.IPPROTO_IPV6, Linux.IPV6_MULTICAST_LOOP, 0);
        setRequiredOption("IPV6_MULTICAST_IF", Linux.IPPROTO_IPV6, Linux.IPV6_MULTICAST_IF, ifindex);
        setRequiredOption("IPV6_RECVHOPLIMIT", Linux.IPPROTO_IPV6, Linux.IPV6_RECVHOPLIMIT, 1);
        setRequiredOption("IPV6_RECVPKTINFO", Linux.IPPROTO_IPV6, Linux.IPV6_RECVPKTINFO, 1);
        libc.setsockopt(fd, Linux.IPPROTO_IPV6, Linux.IPV6_TCLASS, TRAFFIC_CLASS_CONTROL);
    }

    @Override
    long[] loadVirtualRouterId() {
        return new long[] {Bpf.load(Bpf.LOAD_BYTE, VRID_OFFSET)};
    }

    @Override
    int setMembership(IpAddress group, boolean member) {
        return libc.setsockopt(
                fd,
                Linux.IPPROTO_IPV6,
                member ? Linux.IPV6_ADD_MEMBERSHIP : Linux.IPV6_DROP_MEMBERSHIP,
                Ipv6Layouts.mreq(arena, group.high(), group.low(), ifindex));
    }

    @Override
    public int receive() {
        int received = inbox.receive(fd);
        bytes.clear().limit(Math.max(0, received));
        return received;
    }

    @Override
    public @Nullable RejectReason readHeader() {
        // The kernel has already validated and removed the IPv6 header, so there is nothing to reject.
        return null;
    }

    @Override
    public long sourceHigh() {
        return inbox.senderHigh();
    }

    @Override
    public long sourceLow() {
        return inbox.senderLow();
    }

    @Override
    public long destinationHigh() {
        return inbox.destinationHigh();
    }

    @Override
    public long destinationLow() {
        return inbox.destinationLow();
    }

    @Override
    public int hopLimit() {
        return inbox.hopLimit();
    }
}
