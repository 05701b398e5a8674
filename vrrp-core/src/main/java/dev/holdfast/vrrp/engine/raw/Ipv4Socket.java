package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.Ipv4Header;
import dev.holdfast.vrrp.wire.RejectReason;
import java.lang.foreign.MemorySegment;
import org.jspecify.annotations.Nullable;

/** A raw IPv4 socket. The data that it sends and receives includes the IP header; see raw(7). */
sealed class Ipv4Socket extends RawSocket permits OwnerAdvertisementSocket {
    private final Ipv4Header header = new Ipv4Header();
    private final MemorySegment message = Layouts.message(arena, buffer, MemorySegment.NULL);

    Ipv4Socket(Libc libc, int ifindex) {
        this(libc, socket(libc, Linux.AF_INET), ifindex);
    }

    Ipv4Socket(Libc libc, int fd, int ifindex) {
        super(libc, fd, ifindex);
    }

    @Override
    void configure() {
        // By default, a socket receives the traffic of every group that any socket on this host has joined.
        setRequiredOption("IP_MULTICAST_ALL", Linux.IPPROTO_IP, Linux.IP_MULTICAST_ALL, 0);
        setRequiredOption("IP_HDRINCL", Linux.IPPROTO_IP, Linux.IP_HDRINCL, 1);
        setRequiredOption("IP_MULTICAST_LOOP", Linux.IPPROTO_IP, Linux.IP_MULTICAST_LOOP, 0);
        MemorySegment interfaceAlone = Layouts.ipMreqn(arena, /* group= */ 0, ifindex);
        SystemCallException.check(
                "cannot set the raw socket's multicast interface",
                libc.setsockopt(fd, Linux.IPPROTO_IP, Linux.IP_MULTICAST_IF, interfaceAlone));
    }

    @Override
    long[] loadVirtualRouterId() {
        return new long[] {Bpf.load(Bpf.LOAD_HEADER_LENGTH, 0), Bpf.load(Bpf.LOAD_BYTE_INDEXED, VRID_OFFSET)};
    }

    @Override
    int setMembership(IpAddress group, boolean member) {
        return libc.setsockopt(
                fd,
                Linux.IPPROTO_IP,
                member ? Linux.IP_ADD_MEMBERSHIP : Linux.IP_DROP_MEMBERSHIP,
                Layouts.ipMreqn(arena, group.low(), ifindex));
    }

    @Override
    public int receive() {
        int received = (int) Libc.recvmsg(fd, message, 0);
        bytes.clear().limit(Math.max(0, received));
        return received;
    }

    @Override
    public @Nullable RejectReason readHeader() {
        return header.read(bytes, 0);
    }

    @Override
    public long sourceHigh() {
        return 0;
    }

    @Override
    public long sourceLow() {
        return header.source();
    }

    @Override
    public long destinationHigh() {
        return 0;
    }

    @Override
    public long destinationLow() {
        return header.destination();
    }

    @Override
    public int hopLimit() {
        return header.ttl();
    }
}
