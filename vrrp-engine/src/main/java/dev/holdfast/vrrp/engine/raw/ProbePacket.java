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
    private static final int MIN_LENGTH = 20;
    private static final int VRRP_START = 0x3000_0000;
    private static final short TCP_SYN = 0x5002;
    private static final int RECEIVE_BUFFER = 8192;

    /** The first source port, which is above Linux's range of ephemeral ports. */
    private static final int FIRST_SOURCE_PORT = 61000;

    /** Returns whether a VRRP message is a probe. */
    public static boolean isProbe(ByteBuffer message) {
        return message.remaining() == MIN_LENGTH && message.getInt(message.position()) == VRRP_START;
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
                MemorySegment data = arena.allocateFrom(ValueLayout.JAVA_BYTE, bytes(mark));
                return bound < 0
                        ? bound
                        : (int) Math.min(0, libc.sendto(fd, data, data.byteSize(), 0, address(arena, remote)));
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
                check(Bpf.attach(libc, fd, Bpf.DROP));
                MemorySegment ignored = arena.allocate(1);
                while (libc.recv(fd, ignored, 0) >= 0) {
                    // Discard the packets that arrived before the filter was attached.
                }
                libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_RCVBUFFORCE, RECEIVE_BUFFER);
                check(libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_BINDTOIFINDEX, ifindex));
                if (!remote.isMulticast()) {
                    // The kernel then copies no other host's traffic for this socket.
                    check(libc.bind(fd, address(arena, local)));
                    check(libc.connect(fd, address(arena, remote)));
                } else if (isIpv4()) {
                    check(libc.setsockopt(
                            fd,
                            Linux.IPPROTO_IP,
                            Linux.IP_ADD_MEMBERSHIP,
                            Layouts.ipMreqn(arena, remote.low(), ifindex)));
                } else {
                    MemorySegment group = Ipv6Layouts.mreq(arena, remote.high(), remote.low(), ifindex);
                    check(libc.setsockopt(fd, Linux.IPPROTO_IPV6, Linux.IPV6_ADD_MEMBERSHIP, group));
                }
                // Only IPv4 sockets see the IP header.
                long load = Bpf.load(Bpf.LOAD_WORD, byFamily(20, 0) + markOffset());
                check(Bpf.attach(libc, fd, load, Bpf.instruction(Bpf.JUMP_IF_EQUAL, 0, 1, mark), Bpf.PASS, Bpf.DROP));
                return new Listener(fd);
            } catch (SystemCallException e) {
                libc.close(fd);
                throw e;
            }
        }
    }

    /** A socket that waits for one packet, and closes when it has seen it. */
    public static final class Listener implements AutoCloseable {
        private int fd;
        private boolean arrived;

        private Listener(int fd) {
            this.fd = fd;
        }

        /** Returns whether the packet has arrived. Does not block. */
        public synchronized boolean arrived() {
            try (Arena arena = Arena.ofConfined()) {
                // The first call may report an ICMP error instead.
                for (int i = 0; i < 2 && fd >= 0; i++) {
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
        return protocol == Linux.IPPROTO_TCP ? 4 : 16;
    }

    private byte[] bytes(int mark) {
        int length = Math.max(MIN_LENGTH, size - byFamily(20, 40)) & ~1;
        ByteBuffer packet = ByteBuffer.allocate(length).putInt(markOffset(), mark);
        if (protocol == Linux.IPPROTO_VRRP) {
            return packet.putInt(0, VRRP_START).array();
        }
        boolean tcp = protocol == Linux.IPPROTO_TCP;
        packet.putShort(0, (short) (FIRST_SOURCE_PORT + (mark & 0xFFF))).putShort(2, (short) port);
        packet.putShort(tcp ? 12 : 4, tcp ? TCP_SYN : (short) length);
        // Connection tracking classifies a packet with a wrong checksum (RFC 1071) as invalid.
        int sum = protocol + length + sum(local.toBytes()) + sum(remote.toBytes()) + sum(packet.array());
        return packet.putShort(tcp ? 16 : 6, (short) ~(sum % 0xFFFF)).array();
    }

    private static int sum(byte[] words) {
        return ByteBuffer.wrap(words).asCharBuffer().chars().sum();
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
