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
import java.util.concurrent.TimeUnit;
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
     * @return false if there is no reply, if the neighbor is not in a local subnet, or if it equals this host's only
     *     address in that subnet
     * @throws SystemCallException if the packet socket cannot be opened, usually because CAP_NET_RAW is missing
     * @throws UncheckedIOException if the interfaces cannot be listed
     */
    public static boolean answers(IpAddress neighbor, Duration timeout) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        return prepareOnLinkRequest(neighbor)
                .map(request -> ping(request, isReplyFrom(neighbor, Set.of()), deadlineNanos)
                        .isPresent())
                .orElse(false);
    }

    /**
     * Resolves a neighbor's MAC address, on the interface whose subnet contains the neighbor, or else on the one that
     * has the address {@code own}. It throws the same exceptions as {@link #answers}.
     *
     * @param ignored MAC addresses whose answers do not count
     * @return the MAC address that answered; empty if none did, for IPv6, and if the only address to send from is the
     *     neighbor's
     */
    public static OptionalLong macOf(IpAddress neighbor, IpAddress own, Set<Long> ignored, Duration timeout) {
        long deadlineNanos = System.nanoTime() + timeout.toNanos();
        return prepareOnLinkRequest(neighbor)
                .or(() ->
                        prepareRequest(neighbor, entry -> address(entry).equals(own) && areDistinctIpv4(own, neighbor)))
                .map(request -> ping(request, isReplyFrom(neighbor, ignored), deadlineNanos))
                .orElse(OptionalLong.empty());
    }

    private static Predicate<ArpFrame.Message> isReplyFrom(IpAddress neighbor, Set<Long> ignoredMacs) {
        return message -> message.opcode() == ArpFrame.REPLY
                && message.senderIp().equals(neighbor)
                && !ignoredMacs.contains(message.senderMac());
    }

    private static IpAddress address(InterfaceAddress entry) {
        return IpAddress.of(entry.getAddress().getAddress());
    }

    /** The interface to send on, and the ARP request with this host's addresses on that link. */
    private record Request(int ifindex, ByteBuffer frame) {}

    private static Optional<Request> prepareOnLinkRequest(IpAddress neighbor) {
        return prepareRequest(neighbor, entry -> isOnLink(address(entry), entry.getNetworkPrefixLength(), neighbor));
    }

    /** Builds a request from the first address that {@code isSource} accepts on an Ethernet interface that is up. */
    private static Optional<Request> prepareRequest(IpAddress neighbor, Predicate<InterfaceAddress> isSource) {
        try {
            List<NetworkInterface> interfaces =
                    NetworkInterface.networkInterfaces().toList();
            for (NetworkInterface candidate : interfaces) {
                byte[] mac = candidate.getHardwareAddress();
                if (mac == null || mac.length != BROADCAST.length || !candidate.isUp()) {
                    continue;
                }
                for (InterfaceAddress entry : candidate.getInterfaceAddresses()) {
                    if (isSource.test(entry)) {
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

    /** Returns whether these are two different addresses in one IPv4 subnet. A host prefix (/32) has no neighbors. */
    static boolean isOnLink(IpAddress own, int prefixLength, IpAddress neighbor) {
        int hostBits = Integer.SIZE - prefixLength;
        return areDistinctIpv4(own, neighbor) && hostBits > 0 && (own.low() ^ neighbor.low()) >>> hostBits == 0;
    }

    private static boolean areDistinctIpv4(IpAddress own, IpAddress neighbor) {
        return own.family() == IpFamily.IPV4 && neighbor.family() == IpFamily.IPV4 && !own.equals(neighbor);
    }

    private static OptionalLong ping(Request request, Predicate<ArpFrame.Message> isReply, long deadlineNanos) {
        try (Arena arena = Arena.ofConfined()) {
            Libc libc = new Libc(arena);
            // socket(2) expects the protocol in network byte order.
            int protocol = Short.toUnsignedInt(Short.reverseBytes((short) Linux.ETH_P_ARP));
            int fd = SystemCallException.check(
                    "cannot open a packet socket for ARP",
                    libc.socket(Linux.AF_PACKET, Linux.SOCK_RAW | Linux.SOCK_CLOEXEC, protocol));
            try {
                return exchange(libc, arena, fd, request, isReply, deadlineNanos);
            } finally {
                libc.close(fd);
            }
        }
    }

    private static OptionalLong exchange(
            Libc libc, Arena arena, int fd, Request request, Predicate<ArpFrame.Message> isReply, long deadlineNanos) {
        MemorySegment address = Layouts.sockaddrLl(arena, Linux.ETH_P_ARP, request.ifindex(), BROADCAST);
        SystemCallException.check("cannot bind the packet socket for ARP", libc.bind(fd, address));
        MemorySegment frame = arena.allocate(ArpFrame.LENGTH, 8).copyFrom(MemorySegment.ofBuffer(request.frame()));
        MemorySegment received = arena.allocate(RECEIVE_BYTES, 8);
        for (long now = System.nanoTime(); deadlineNanos - now > 0; now = System.nanoTime()) {
            libc.sendto(fd, frame, ArpFrame.LENGTH, 0, address);
            OptionalLong mac = awaitReply(
                    libc, arena, fd, received, isReply, Math.min(deadlineNanos, now + REQUEST_INTERVAL_NANOS));
            if (mac.isPresent()) {
                return mac;
            }
        }
        return OptionalLong.empty();
    }

    private static OptionalLong awaitReply(
            Libc libc, Arena arena, int fd, MemorySegment received, Predicate<ArpFrame.Message> isReply, long until) {
        for (long leftNanos = until - System.nanoTime(); leftNanos > 0; leftNanos = until - System.nanoTime()) {
            // A timeout of zero would mean waiting forever.
            MemorySegment timeout = Layouts.timeval(arena, Math.max(1, TimeUnit.NANOSECONDS.toMicros(leftNanos)));
            SystemCallException.check(
                    "cannot set a receive timeout", libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_RCVTIMEO, timeout));
            long length = libc.recv(fd, received, 0);
            OptionalLong mac = length > 0 ? parseReplyMac(received.asSlice(0, length), isReply) : OptionalLong.empty();
            boolean receiveFailed = length < 0 && !Errno.EAGAIN.is(length) && !Errno.EINTR.is(length);
            if (mac.isPresent() || receiveFailed) {
                return mac;
            }
        }
        return OptionalLong.empty();
    }

    private static OptionalLong parseReplyMac(MemorySegment frame, Predicate<ArpFrame.Message> isReply) {
        return ArpFrame.parse(frame.asByteBuffer()).stream()
                .filter(isReply)
                .mapToLong(ArpFrame.Message::senderMac)
                .findFirst();
    }
}
