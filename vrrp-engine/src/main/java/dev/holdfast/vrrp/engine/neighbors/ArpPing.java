package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.ArpFrame;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks by ARP whether a neighbor is alive, like arping(8). Unlike ping, this works even if the neighbor's firewall
 * drops ICMP. The methods block, so they must not be called on the event loop.
 */
public final class ArpPing {
    private static final byte[] BROADCAST = {-1, -1, -1, -1, -1, -1};
    /** The time between requests. It is short, to detect a neighbor even on a link that loses most packets. */
    private static final long REQUEST_INTERVAL_NANOS = 25_000_000;

    /** Enough for an ARP frame; longer frames are truncated without harm. */
    private static final int RECEIVE_BYTES = 128;

    private ArpPing() {}

    /**
     * Returns whether the neighbor answers an ARP request.
     *
     * @param neighbor an IPv4 address
     * @param timeout how long to wait in total. A request is sent every 25 ms
     * @return false if there is no reply, or if the neighbor is not in a local subnet
     * @throws SystemCallException if the packet socket cannot be opened, usually because CAP_NET_RAW is missing
     * @throws UncheckedIOException if the interfaces cannot be listed
     */
    public static boolean answers(IpAddress neighbor, Duration timeout) {
        return macOf(neighbor, onLink(neighbor), Set.of(), timeout).isPresent();
    }

    /**
     * Resolves a neighbor's MAC address, on the interface whose subnet contains the neighbor, or else on the one that
     * has the address {@code own}. It throws the same exceptions as {@link #answers}.
     *
     * @param ignored MAC addresses whose answers do not count
     * @return the MAC address that answered; empty if none did, and for IPv6
     */
    public static OptionalLong macOf(IpAddress neighbor, IpAddress own, Set<Long> ignored, Duration timeout) {
        Predicate<InterfaceAddress> onLink = onLink(neighbor);
        return macOf(
                neighbor,
                prepareRequest(neighbor, onLink).isPresent()
                        ? onLink
                        : entry -> address(entry).equals(own) && isOnLink(own, 0, neighbor),
                ignored,
                timeout);
    }

    private static Predicate<InterfaceAddress> onLink(IpAddress neighbor) {
        return entry -> isOnLink(address(entry), entry.getNetworkPrefixLength(), neighbor);
    }

    private static OptionalLong macOf(
            IpAddress neighbor, Predicate<InterfaceAddress> source, Set<Long> ignored, Duration timeout) {
        long end = System.nanoTime() + timeout.toNanos();
        Predicate<ArpFrame.Message> isReply = message -> message.opcode() == ArpFrame.REPLY
                && message.senderIp().equals(neighbor)
                && !ignored.contains(message.senderMac());
        return prepareRequest(neighbor, source)
                .map(from -> ping(from, isReply, end))
                .orElse(OptionalLong.empty());
    }

    private static IpAddress address(InterfaceAddress entry) {
        return IpAddress.of(entry.getAddress().getAddress());
    }

    /** The interface to send on, and the ARP request with this host's addresses on that link. */
    private record Request(int ifindex, ByteBuffer request) {}

    private static Optional<Request> prepareRequest(IpAddress neighbor, Predicate<InterfaceAddress> source) {
        try {
            List<NetworkInterface> interfaces =
                    NetworkInterface.networkInterfaces().toList();
            for (NetworkInterface candidate : interfaces) {
                byte[] mac = candidate.getHardwareAddress();
                if (mac == null || mac.length != BROADCAST.length || !candidate.isUp()) {
                    continue;
                }
                for (InterfaceAddress entry : candidate.getInterfaceAddresses()) {
                    if (source.test(entry)) {
                        return Optional.of(new Request(
                                candidate.getIndex(),
                                ByteBuffer.wrap(ArpFrame.request(mac, address(entry), neighbor))));
                    }
                }
            }
            return Optional.empty();
        } catch (IOException e) {
            throw new UncheckedIOException("cannot list the network interfaces", e);
        }
    }

    /** Returns whether both are in the same IPv4 subnet; a host prefix (/32) has no neighbors. */
    static boolean isOnLink(IpAddress own, int prefixLength, IpAddress neighbor) {
        return own.family() == IpFamily.IPV4
                && neighbor.family() == IpFamily.IPV4
                && prefixLength < Integer.SIZE
                && (own.low() ^ neighbor.low()) >>> (Integer.SIZE - prefixLength) == 0
                && !own.equals(neighbor);
    }

    private static OptionalLong ping(Request from, Predicate<ArpFrame.Message> isReply, long end) {
        try (Arena arena = Arena.ofConfined()) {
            Libc libc = new Libc(arena);
            int fd = SystemCallException.check(
                    "cannot open a packet socket for ARP",
                    libc.socket(
                            Linux.AF_PACKET,
                            Linux.SOCK_RAW | Linux.SOCK_CLOEXEC,
                            Short.toUnsignedInt(Short.reverseBytes((short) Linux.ETH_P_ARP))));
            try {
                return exchange(libc, arena, fd, from, isReply, end);
            } finally {
                libc.close(fd);
            }
        }
    }

    private static OptionalLong exchange(
            Libc libc, Arena arena, int fd, Request from, Predicate<ArpFrame.Message> isReply, long end) {
        MemorySegment address = Layouts.sockaddrLl(arena, Linux.ETH_P_ARP, from.ifindex(), BROADCAST);
        SystemCallException.check("cannot bind the packet socket for ARP", libc.bind(fd, address));
        MemorySegment request = arena.allocate(ArpFrame.LENGTH, 8).copyFrom(MemorySegment.ofBuffer(from.request()));
        MemorySegment received = arena.allocate(RECEIVE_BYTES, 8);
        for (long now = System.nanoTime(); end - now > 0; now = System.nanoTime()) {
            libc.sendto(fd, request, ArpFrame.LENGTH, 0, address);
            OptionalLong mac =
                    awaitReply(libc, arena, fd, received, isReply, Math.min(end, now + REQUEST_INTERVAL_NANOS));
            if (mac.isPresent()) {
                return mac;
            }
        }
        return OptionalLong.empty();
    }

    private static OptionalLong awaitReply(
            Libc libc, Arena arena, int fd, MemorySegment received, Predicate<ArpFrame.Message> isReply, long until) {
        for (long left = until - System.nanoTime(); left > 0; left = until - System.nanoTime()) {
            // A timeout of zero would mean waiting forever.
            MemorySegment timeout = Layouts.timeval(arena, Math.max(1, left / 1000));
            SystemCallException.check(
                    "cannot set a receive timeout", libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_RCVTIMEO, timeout));
            long length = libc.recv(fd, received, 0);
            OptionalLong mac = length > 0 ? replyFrom(received.asSlice(0, length), isReply) : OptionalLong.empty();
            if (mac.isPresent() || (length < 0 && !Errno.EAGAIN.is(length) && !Errno.EINTR.is(length))) {
                return mac;
            }
        }
        return OptionalLong.empty();
    }

    private static OptionalLong replyFrom(MemorySegment frame, Predicate<ArpFrame.Message> isReply) {
        return ArpFrame.parse(frame.asByteBuffer()).stream()
                .filter(isReply)
                .mapToLong(ArpFrame.Message::senderMac)
                .findFirst();
    }
}
