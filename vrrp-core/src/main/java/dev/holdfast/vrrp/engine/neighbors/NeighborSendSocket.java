package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.ArpFrame;
import dev.holdfast.vrrp.wire.NeighborDiscovery;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;

/**
 * A send-only packet socket for gratuitous ARP, unsolicited neighbor advertisements and conflict probes, on any
 * interface. Use it only on the thread that opened it.
 */
public final class NeighborSendSocket implements AutoCloseable {
    private static final byte[] BROADCAST = {-1, -1, -1, -1, -1, -1};

    private final Libc libc;
    private final int fd;
    private final MemorySegment frame;
    private final MemorySegment arpDestination;
    private final MemorySegment ipv6Destination;

    /** @throws SystemCallException if the packet socket cannot be opened, usually because CAP_NET_RAW is missing */
    public NeighborSendSocket(Libc libc, Arena arena) {
        this.libc = libc;
        // With protocol 0, the socket receives nothing.
        int type = Linux.SOCK_RAW | Linux.SOCK_NONBLOCK | Linux.SOCK_CLOEXEC;
        this.fd =
                SystemCallException.check("cannot open a packet socket for ARP", libc.socket(Linux.AF_PACKET, type, 0));
        this.frame = arena.allocate(NeighborDiscovery.LENGTH, 8);
        this.arpDestination = Layouts.sockaddrLl(arena, Linux.ETH_P_ARP, 0, BROADCAST);
        this.ipv6Destination = Layouts.sockaddrLl(arena, Linux.ETH_P_IPV6, 0, BROADCAST);
    }

    /**
     * Sends a gratuitous ARP as both a request and a reply, because some network stacks accept only one form.
     *
     * @param ifindex the interface to send on
     * @param mac its MAC address, 6 bytes
     * @param vip an IPv4 address that this host holds
     * @return 0, or -errno
     */
    public int announce(int ifindex, byte[] mac, IpAddress vip) {
        Layouts.setInterface(arpDestination, ifindex);
        int requestResult = send(ArpFrame.gratuitousRequest(mac, vip), arpDestination);
        int replyResult = send(ArpFrame.gratuitousReply(mac, vip), arpDestination);
        return Math.min(requestResult, replyResult);
    }

    /**
     * Sends an unsolicited neighbor advertisement.
     *
     * @param vip an IPv6 address that this host holds
     * @param router whether this host forwards IPv6 there
     * @return 0, or -errno
     */
    public int advertise(int ifindex, byte[] mac, IpAddress vip, boolean router) {
        Layouts.setInterface(ipv6Destination, ifindex);
        return send(NeighborDiscovery.unsolicitedAdvertisement(mac, vip, router), ipv6Destination);
    }

    /**
     * Sends a neighbor solicitation, to find out whether another host uses the IPv6 address.
     *
     * @param source a link-local address of this host on the interface
     * @return 0, or -errno
     */
    public int solicit(int ifindex, byte[] mac, IpAddress source, IpAddress vip) {
        Layouts.setInterface(ipv6Destination, ifindex);
        return send(NeighborDiscovery.solicitation(mac, source, vip), ipv6Destination);
    }

    /**
     * Sends an ARP probe, to find out whether another host uses the IPv4 address (RFC 5227 section 2.1.1).
     *
     * @return 0, or -errno
     */
    public int probe(int ifindex, byte[] mac, IpAddress vip) {
        Layouts.setInterface(arpDestination, ifindex);
        return send(ArpFrame.probe(mac, vip), arpDestination);
    }

    /** Sends a frame, and returns 0 or -errno. */
    private int send(byte[] bytes, MemorySegment destination) {
        MemorySegment.copy(bytes, 0, frame, ValueLayout.JAVA_BYTE, 0, bytes.length);
        long result = libc.sendto(fd, frame, bytes.length, 0, destination);
        if (Errno.EINTR.is(result)) {
            result = libc.sendto(fd, frame, bytes.length, 0, destination);
        }
        return (int) Math.min(0, result);
    }

    @Override
    public void close() {
        libc.close(fd);
    }
}
