package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Ipv6Layouts;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;

/**
 * A packet that tests whether the firewalls between two hosts allow a protocol and port. It is sent and received on raw
 * sockets, which get a copy of each packet that passes the input firewall, even if another program uses the port.
 *
 * <p>The packet looks valid to a firewall, but has no effect on that program. It is a TCP SYN that never becomes a
 * connection, a UDP datagram that VXLAN discards, or a VRRP message with type 0 and virtual router ID 0. A
 * <em>mark</em> in the packet lets the receiver recognize it.
 *
 * @param protocol TCP, UDP or VRRP
 * @param port the destination port; 0 for VRRP
 * @param size the size of the whole IP packet, or 0 for the minimum
 * @param ifindex the interface; 0 for any
 * @param local this host's address, which may be unspecified if {@code remote} is a multicast group
 * @param remote the other host, or a group
 */
public record ProbePacket(int protocol, int port, int size, int ifindex, IpAddress local, IpAddress remote) {
    private static final int IPV4_HEADER_BYTES = 20;
    private static final int IPV6_HEADER_BYTES = 40;

    /** The minimum size without the IP header, which is that of a TCP header. */
    private static final int MIN_PAYLOAD_BYTES = 20;

    /** The first four bytes of a VRRP probe: version 3, with type, virtual router ID, priority and count all 0. */
    private static final int VRRP_START = 0x3000_0000;

    // Offsets in the TCP and UDP headers, which both begin with the two ports.
    private static final int SOURCE_PORT_OFFSET = 0;
    private static final int DESTINATION_PORT_OFFSET = 2;
    private static final int TCP_SEQUENCE_OFFSET = 4;
    private static final int TCP_FLAGS_OFFSET = 12;
    private static final int TCP_CHECKSUM_OFFSET = 16;
    private static final int UDP_LENGTH_OFFSET = 4;
    private static final int UDP_CHECKSUM_OFFSET = 6;
    private static final int VXLAN_PAYLOAD_OFFSET = 16;

    /** A header length of five words, and the SYN flag. */
    private static final short TCP_SYN = 0x5002;

    private static final int RECEIVE_BUFFER_BYTES = 8192;

    /** The first source port, which is above Linux's range of ephemeral ports. */
    private static final int FIRST_SOURCE_PORT = 61000;

    /** The bits of the mark that are added to the first source port. */
    private static final int SOURCE_PORT_MASK = 0xFFF;

    /** Returns whether a VRRP message is a probe. */
    public static boolean isProbe(ByteBuffer message) {
        return message.remaining() == MIN_PAYLOAD_BYTES && message.getInt(message.position()) == VRRP_START;
    }

    /** Sends the packet with a mark, and returns 0 or -errno. EPERM means that this host's firewall dropped it. */
    public int send(int mark) {
        try (Arena arena = Arena.ofConfined()) {
            Libc libc = new Libc(arena);
            int fd = open(libc);
            try {
                int level = byFamily(Linux.IPPROTO_IP, Linux.IPPROTO_IPV6);
                int hops = Advertisement.HOP_LIMIT;
                libc.setsockopt(fd, level, byFamily(Linux.IP_TTL, Linux.IPV6_UNICAST_HOPS), hops);
                libc.setsockopt(fd, level, byFamily(Linux.IP_MULTICAST_TTL, Linux.IPV6_MULTICAST_HOPS), hops);
                libc.setsockopt(fd, level, byFamily(Linux.IP_MULTICAST_LOOP, Linux.IPV6_MULTICAST_LOOP), 0);
                // Routers may fragment it, like the packets of an overlay network.
                libc.setsockopt(fd, Linux.IPPROTO_IP, Linux.IP_MTU_DISCOVER, 0);
                check(libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_BINDTOIFINDEX, ifindex));
                int bound = libc.bind(fd, address(arena, local));
                MemorySegment data = arena.allocateFrom(ValueLayout.JAVA_BYTE, payload(mark));
                if (bound < 0) {
                    return bound;
                }
                long sent = libc.sendto(fd, data, data.byteSize(), 0, address(arena, remote));
                return sent < 0 ? (int) sent : 0;
            } finally {
                libc.close(fd);
            }
        }
    }

    /** Starts listening for the other host's packet with that mark. */
    public Listener listen(int mark) {
        try (Arena arena = Arena.ofConfined()) {
            Libc libc = new Libc(arena);
            int fd = open(libc);
            try {
                // A raw socket receives from the moment it is opened, so drop everything until it is set up.
                check(Bpf.attach(libc, fd, Bpf.DROP));
                MemorySegment ignored = arena.allocate(1);
                while (libc.recv(fd, ignored, 0) >= 0) {
                    // Discard the packets that arrived before the filter was attached.
                }
                libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_RCVBUFFORCE, RECEIVE_BUFFER_BYTES);
                check(libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_BINDTOIFINDEX, ifindex));
                connectOrJoinGroup(libc, arena, fd);
                // Only IPv4 sockets see the IP header.
                long loadMark = Bpf.load(Bpf.LOAD_WORD, byFamily(IPV4_HEADER_BYTES, 0) + markOffset());
                check(Bpf.attach(libc, fd, loadMark, Bpf.skipUnlessEqual(mark, 1), Bpf.PASS, Bpf.DROP));
                return new Listener(fd);
            } catch (SystemCallException e) {
                libc.close(fd);
                throw e;
            }
        }
    }

    private void connectOrJoinGroup(Libc libc, Arena arena, int fd) {
        if (!remote.isMulticast()) {
            // The kernel then copies no other host's traffic for this socket.
            check(libc.bind(fd, address(arena, local)));
            check(libc.connect(fd, address(arena, remote)));
        } else if (isIpv4()) {
            check(libc.setsockopt(
                    fd, Linux.IPPROTO_IP, Linux.IP_ADD_MEMBERSHIP, Layouts.ipMreqn(arena, remote.low(), ifindex)));
        } else {
            MemorySegment group = Ipv6Layouts.mreq(arena, remote.high(), remote.low(), ifindex);
            check(libc.setsockopt(fd, Linux.IPPROTO_IPV6, Linux.IPV6_ADD_MEMBERSHIP, group));
        }
    }

    /** A socket that waits for one packet, and closes when it has seen it. */
    public static final class Listener implements AutoCloseable {
        /** The socket, or -1 after it has been closed. */
        private int fd;

        private boolean arrived;

        private Listener(int fd) {
            this.fd = fd;
        }

        /** Returns whether the packet has arrived. Does not block. */
        public synchronized boolean arrived() {
            try (Arena arena = Arena.ofConfined()) {
                // The first call may report an ICMP error instead.
                for (int attempt = 0; attempt < 2 && fd >= 0; attempt++) {
                    if (new Libc(arena).recv(fd, arena.allocate(1), 0) >= 0) {
                        arrived = true;
                        close();
                    }
                }
            }
            return arrived;
        }

        @Override
        public synchronized void close() {
            if (fd >= 0) {
                try (Arena arena = Arena.ofConfined()) {
                    new Libc(arena).close(fd);
                }
                fd = -1;
            }
        }
    }

    /** Returns the offset of the mark, which is TCP's sequence number, or else follows the UDP and VXLAN headers. */
    private int markOffset() {
        return protocol == Linux.IPPROTO_TCP ? TCP_SEQUENCE_OFFSET : VXLAN_PAYLOAD_OFFSET;
    }

    /** Builds the packet without its IP header, which the kernel adds. */
    private byte[] payload(int mark) {
        // The length is rounded down to an even number, because the checksum adds 16-bit words.
        int length = Math.max(MIN_PAYLOAD_BYTES, size - byFamily(IPV4_HEADER_BYTES, IPV6_HEADER_BYTES)) & ~1;
        ByteBuffer packet = ByteBuffer.allocate(length).putInt(markOffset(), mark);
        if (protocol == Linux.IPPROTO_VRRP) {
            return packet.putInt(0, VRRP_START).array();
        }
        boolean tcp = protocol == Linux.IPPROTO_TCP;
        packet.putShort(SOURCE_PORT_OFFSET, (short) (FIRST_SOURCE_PORT + (mark & SOURCE_PORT_MASK)));
        packet.putShort(DESTINATION_PORT_OFFSET, (short) port);
        if (tcp) {
            packet.putShort(TCP_FLAGS_OFFSET, TCP_SYN);
        } else {
            packet.putShort(UDP_LENGTH_OFFSET, (short) length);
        }
        // Connection tracking classifies a packet with a wrong checksum (RFC 1071) as invalid.
        int pseudoHeaderSum = protocol + length + sumOfWords(local.toBytes()) + sumOfWords(remote.toBytes());
        int sum = pseudoHeaderSum + sumOfWords(packet.array());
        // The remainder folds the carries back in, as one's complement addition does.
        short checksum = (short) ~(sum % 0xFFFF);
        return packet.putShort(tcp ? TCP_CHECKSUM_OFFSET : UDP_CHECKSUM_OFFSET, checksum)
                .array();
    }

    /** Adds up the bytes as unsigned, big-endian 16-bit words. */
    private static int sumOfWords(byte[] bytes) {
        return ByteBuffer.wrap(bytes).asCharBuffer().chars().sum();
    }

    private int open(Libc libc) {
        int type = Linux.SOCK_RAW | Linux.SOCK_NONBLOCK | Linux.SOCK_CLOEXEC;
        return SystemCallException.check(
                "cannot open a raw socket", libc.socket(byFamily(Linux.AF_INET, Linux.AF_INET6), type, protocol));
    }

    private static void check(int result) {
        SystemCallException.check("cannot configure a raw socket", result);
    }

    private MemorySegment address(Arena arena, IpAddress address) {
        return isIpv4()
                ? Layouts.sockaddrIn(arena, address.low())
                : Ipv6Layouts.sockaddr(arena, address.high(), address.low(), ifindex);
    }

    private int byFamily(int ipv4, int ipv6) {
        return isIpv4() ? ipv4 : ipv6;
    }

    private boolean isIpv4() {
        return remote.family() == IpFamily.IPV4;
    }
}
