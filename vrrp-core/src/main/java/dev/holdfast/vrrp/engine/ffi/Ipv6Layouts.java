package dev.holdfast.vrrp.engine.ffi;

import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.JAVA_BYTE;
import static java.lang.foreign.ValueLayout.JAVA_INT;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static java.lang.foreign.ValueLayout.JAVA_LONG_UNALIGNED;
import static java.lang.foreign.ValueLayout.JAVA_SHORT;

import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.SegmentAllocator;
import java.lang.foreign.StructLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/** The IPv6 counterpart of {@link Layouts}; see ipv6(7). Addresses are passed as their upper and lower 64 bits. */
public final class Ipv6Layouts {
    private static final ValueLayout.OfLong NETWORK_LONG = JAVA_LONG_UNALIGNED.withOrder(ByteOrder.BIG_ENDIAN);

    /** struct sockaddr_in6. */
    public static final StructLayout SOCKADDR_IN6 = MemoryLayout.structLayout(
            JAVA_SHORT.withName("sin6_family"),
            JAVA_SHORT.withName("sin6_port"),
            JAVA_INT.withName("sin6_flowinfo"),
            MemoryLayout.sequenceLayout(16, JAVA_BYTE).withName("sin6_addr"),
            JAVA_INT.withName("sin6_scope_id"));

    /** struct ipv6_mreq. */
    public static final StructLayout IPV6_MREQ = MemoryLayout.structLayout(
            MemoryLayout.sequenceLayout(16, JAVA_BYTE).withName("ipv6mr_multiaddr"),
            JAVA_INT.withName("ipv6mr_interface"));

    /** struct cmsghdr with the struct in6_pktinfo of IPV6_PKTINFO after it. */
    public static final StructLayout CMSG_PKTINFO = MemoryLayout.structLayout(
            JAVA_LONG.withName("cmsg_len"),
            JAVA_INT.withName("cmsg_level"),
            JAVA_INT.withName("cmsg_type"),
            MemoryLayout.sequenceLayout(16, JAVA_BYTE).withName("ipi6_addr"),
            JAVA_INT.withName("ipi6_ifindex"),
            MemoryLayout.paddingLayout(4));

    private static final long CMSG_HEADER_BYTES = 16;
    private static final long PKTINFO_BYTES = 20;
    private static final long CMSG_PKTINFO_LENGTH = CMSG_HEADER_BYTES + PKTINFO_BYTES;

    // The byte offsets of struct fields, named as in C. A literal offset of 0 is the first field.
    private static final long SIN6_ADDR = SOCKADDR_IN6.byteOffset(groupElement("sin6_addr"));
    private static final long SIN6_SCOPE_ID = SOCKADDR_IN6.byteOffset(groupElement("sin6_scope_id"));
    private static final long MR_INTERFACE = IPV6_MREQ.byteOffset(groupElement("ipv6mr_interface"));
    private static final long CMSG_LEVEL = CMSG_PKTINFO.byteOffset(groupElement("cmsg_level"));
    private static final long CMSG_TYPE = CMSG_PKTINFO.byteOffset(groupElement("cmsg_type"));
    private static final long IPI6_IFINDEX = CMSG_PKTINFO.byteOffset(groupElement("ipi6_ifindex"));

    private static final int SOCKET_HOP_LIMIT = 255;

    private Ipv6Layouts() {}

    /** Allocates a socket address with port 0. The interface is the scope of a link-local or multicast address. */
    public static MemorySegment sockaddr(SegmentAllocator allocator, long high, long low, int ifindex) {
        MemorySegment address = allocator.allocate(SOCKADDR_IN6);
        address.set(JAVA_SHORT, 0, (short) Linux.AF_INET6);
        putIpv6(address, SIN6_ADDR, high, low);
        address.set(JAVA_INT, SIN6_SCOPE_ID, ifindex);
        return address;
    }

    /** Returns the upper half of a socket address. */
    public static long high(MemorySegment sockaddr) {
        return sockaddr.get(NETWORK_LONG, SIN6_ADDR);
    }

    /** Returns the lower half of a socket address. */
    public static long low(MemorySegment sockaddr) {
        return sockaddr.get(NETWORK_LONG, SIN6_ADDR + Long.BYTES);
    }

    /** Allocates the request to join or leave a multicast group on an interface. */
    public static MemorySegment mreq(SegmentAllocator allocator, long high, long low, int ifindex) {
        MemorySegment membership = allocator.allocate(IPV6_MREQ);
        putIpv6(membership, 0, high, low);
        membership.set(JAVA_INT, MR_INTERFACE, ifindex);
        return membership;
    }

    /**
     * Builds a message for sendmsg(2) in the arena. IPV6_PKTINFO sets the source and the interface. The hop limit is
     * set only if it differs from the socket's.
     *
     * @param data what to send; not copied, so the caller may change it between calls
     * @param destination a socket address
     * @param ifindex the outgoing interface
     * @param hopLimit 1..255; the socket's default must be 255
     */
    public static MemorySegment message(
            Arena arena,
            MemorySegment data,
            MemorySegment destination,
            long sourceHigh,
            long sourceLow,
            int ifindex,
            int hopLimit) {
        boolean defaultHopLimit = hopLimit == SOCKET_HOP_LIMIT;
        MemorySegment control = arena.allocate(
                CMSG_PKTINFO.byteSize() + (defaultHopLimit ? 0 : Layouts.CMSG_INT.byteSize()), Long.BYTES);
        control.set(JAVA_LONG, 0, CMSG_PKTINFO_LENGTH);
        control.set(JAVA_INT, CMSG_LEVEL, Linux.IPPROTO_IPV6);
        control.set(JAVA_INT, CMSG_TYPE, Linux.IPV6_PKTINFO);
        putIpv6(control, CMSG_HEADER_BYTES, sourceHigh, sourceLow);
        control.set(JAVA_INT, IPI6_IFINDEX, ifindex);
        if (!defaultHopLimit) {
            Layouts.putCmsgInt(control, CMSG_PKTINFO.byteSize(), Linux.IPPROTO_IPV6, Linux.IPV6_HOPLIMIT, hopLimit);
        }
        return Layouts.message(arena, data, destination, control);
    }

    private static void putIpv6(MemorySegment segment, long offset, long high, long low) {
        segment.set(NETWORK_LONG, offset, high);
        segment.set(NETWORK_LONG, offset + Long.BYTES, low);
    }

    /** A reusable message for recvmsg(2), which also provides a packet's sender, destination and hop limit. */
    public static final class ReceiveMessage {
        private final MemorySegment message;
        private final MemorySegment sender;
        private final ControlData control;
        private long destinationHigh;
        private long destinationLow;
        private int hopLimit;

        /** @param buffer receives the packet's data */
        public ReceiveMessage(Arena arena, MemorySegment buffer) {
            this.sender = arena.allocate(SOCKADDR_IN6);
            this.control = new ControlData(arena);
            this.message = Layouts.message(arena, buffer, sender, control.segment());
        }

        /** Receives a packet, and returns its length, or -1 on failure. */
        public int receive(int fd) {
            Layouts.resetLengths(message, sender.byteSize(), control.segment().byteSize());
            int received = (int) Libc.recvmsg(fd, message, 0);
            if (received >= 0) {
                control.rewind(Layouts.controlLength(message));
                readControl();
            }
            return received;
        }

        private void readControl() {
            hopLimit = -1;
            while (control.next()) {
                if (control.is(Linux.IPPROTO_IPV6, Linux.IPV6_HOPLIMIT, Integer.BYTES)) {
                    hopLimit = control.segment().get(JAVA_INT, control.data());
                } else if (control.is(Linux.IPPROTO_IPV6, Linux.IPV6_PKTINFO, PKTINFO_BYTES)) {
                    destinationHigh = control.segment().get(NETWORK_LONG, control.data());
                    destinationLow = control.segment().get(NETWORK_LONG, control.data() + Long.BYTES);
                }
            }
        }

        public long senderHigh() {
            return high(sender);
        }

        public long senderLow() {
            return low(sender);
        }

        public long destinationHigh() {
            return destinationHigh;
        }

        public long destinationLow() {
            return destinationLow;
        }

        /** Returns the hop limit, or -1 if the kernel did not report it. */
        public int hopLimit() {
            return hopLimit;
        }
    }
}
