package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.RejectReason;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking raw socket for VRRP (IP protocol 112), which all virtual routers on one interface share. Use it only
 * on the thread that opened it.
 */
public abstract sealed class RawSocket implements ReceivedDatagram, AutoCloseable permits Ipv4Socket, Ipv6Socket {
    /** The size of the read buffer, which is enough for an IPv4 advertisement with 255 addresses and a trailer. */
    private static final int MAX_DATAGRAM_BYTES = 2048;

    /** Room for 255 instances that advertise at the same moment, several times over. */
    private static final int RECEIVE_BUFFER_BYTES = 1024 * 1024;

    /**
     * Packets that are waiting for ARP to resolve a dead peer count against the send buffer, with up to 208 KiB per
     * peer (unres_qlen_bytes). That alone would fill the default buffer. This limit allows for dozens of dead peers,
     * and does not reserve any memory.
     */
    private static final int SEND_BUFFER_BYTES = 8 * 1024 * 1024;

    /** The traffic class "internetwork control", which keepalived also uses. RFC 9568 does not specify one. */
    static final int TRAFFIC_CLASS_CONTROL = 0xC0;

    /** The highest SO_PRIORITY that can be set without CAP_NET_ADMIN. */
    private static final int PRIORITY_CONTROL = 6;

    /** The offset of the virtual router ID in a VRRP message. */
    static final int VRID_OFFSET = 1;

    final Libc libc;
    final int ifindex;
    final int fd;
    final Arena arena = Arena.ofConfined();
    final MemorySegment buffer = arena.allocate(MAX_DATAGRAM_BYTES, Long.BYTES);
    final ByteBuffer bytes = buffer.asByteBuffer();
    private final Set<IpAddress> joined = new HashSet<>();
    private boolean sendOnly;

    /** @param fd the socket, or -errno, which {@link #open} checks */
    RawSocket(Libc libc, int fd, int ifindex) {
        this.libc = libc;
        this.ifindex = ifindex;
        this.fd = fd;
    }

    static int socket(Libc libc, int domain) {
        return libc.socket(domain, Linux.SOCK_RAW | Linux.SOCK_NONBLOCK | Linux.SOCK_CLOEXEC, Linux.IPPROTO_VRRP);
    }

    /**
     * Opens a socket that sends and receives on an interface.
     *
     * @throws SystemCallException if a system call fails, in which case nothing is left open
     */
    public static RawSocket open(Libc libc, IpFamily family, int ifindex) {
        RawSocket socket = switch (family) {
            case IPV4 -> new Ipv4Socket(libc, ifindex);
            case IPV6 -> new Ipv6Socket(libc, ifindex);
        };
        try {
            SystemCallException.check("cannot open a raw socket", socket.fd);
            socket.setRequiredOption("SO_BINDTOIFINDEX", Linux.SOL_SOCKET, Linux.SO_BINDTOIFINDEX, ifindex);
            socket.configure();
            // The remaining options are optional; advertisements work without them.
            libc.setsockopt(socket.fd, Linux.SOL_SOCKET, Linux.SO_PRIORITY, PRIORITY_CONTROL);
            libc.setsockopt(socket.fd, Linux.SOL_SOCKET, Linux.SO_SNDBUFFORCE, SEND_BUFFER_BYTES);
            libc.setsockopt(socket.fd, Linux.SOL_SOCKET, Linux.SO_RCVBUFFORCE, RECEIVE_BUFFER_BYTES);
            return socket;
        } catch (SystemCallException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Opens a receive-only socket for IPv4 advertisements whose source is an address of this host. The kernel drops
     * them before a raw socket sees them.
     *
     * @param sources the addresses
     * @throws SystemCallException if a system call fails, in which case nothing is left open
     */
    public static RawSocket openForLocalSources(Libc libc, int ifindex, Collection<IpAddress> sources) {
        RawSocket socket = new OwnerAdvertisementSocket(libc, ifindex, sources);
        try {
            SystemCallException.check("cannot open a packet socket for advertisements", socket.fd);
            socket.configure();
            return socket;
        } catch (SystemCallException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Opens a send-only socket, which may use source addresses of other links.
     *
     * @throws SystemCallException if a system call fails, in which case nothing is left open
     */
    public static RawSocket openToSend(Libc libc, IpFamily family, int ifindex) {
        RawSocket socket = open(libc, family, ifindex);
        socket.sendOnly = true;
        try {
            SystemCallException.check(
                    "cannot attach a filter to the raw socket", Bpf.attach(libc, socket.fd, Bpf.DROP));
            if (family == IpFamily.IPV6) {
                socket.setRequiredOption("IPV6_FREEBIND", Linux.IPPROTO_IPV6, Linux.IPV6_FREEBIND, 1);
            }
            return socket;
        } catch (SystemCallException e) {
            socket.close();
            throw e;
        }
    }

    /** Sets the socket options that are specific to the address family. */
    abstract void configure();

    /** Joins or leaves a multicast group on the interface, and returns 0 or -errno. */
    abstract int setMembership(IpAddress group, boolean member);

    /** Sets a socket option, and throws a {@link SystemCallException} that names it if that fails. */
    final void setRequiredOption(String option, int level, int name, int value) {
        SystemCallException.check("cannot set " + option + " on a raw socket", libc.setsockopt(fd, level, name, value));
    }

    /**
     * Joins these multicast groups, and leaves all others. A send-only socket joins none.
     *
     * @throws SystemCallException if a system call fails
     */
    public final void setGroups(Set<IpAddress> groups) {
        if (sendOnly) {
            return;
        }
        for (IpAddress group : groups) {
            if (!joined.contains(group)) {
                SystemCallException.check(
                        "cannot join multicast group " + group, setMembership(group, /* member= */ true));
                joined.add(group);
            }
        }
        // A group that cannot be left stays in the set, so that the next call tries again.
        joined.removeIf(group -> !groups.contains(group) && setMembership(group, /* member= */ false) >= 0);
    }

    /**
     * Attaches a filter, so that the kernel drops unwanted packets, which takes a tenth of the CPU time of reading
     * them. A failure is ignored.
     *
     * @param virtualRouterIds the IDs to accept, or null for all
     * @param blockedSenders the source addresses to drop
     */
    public final void setFilter(int @Nullable [] virtualRouterIds, Collection<IpAddress> blockedSenders) {
        Bpf.attach(libc, fd, AdvertisementBpfFilter.program(loadVirtualRouterId(), virtualRouterIds, blockedSenders));
    }

    /** Returns the BPF instructions that load the virtual router ID, whose offset depends on the address family. */
    abstract long[] loadVirtualRouterId();

    /** Returns the descriptor to watch for input. */
    public final int fd() {
        return fd;
    }

    @Override
    public final int ifindex() {
        return ifindex;
    }

    /**
     * Reads the next packet into {@link #datagram()}.
     *
     * @return the packet's length, or -1 if none is queued or the socket reported an error
     */
    public abstract int receive();

    /** Sends a {@code struct msghdr}, and returns the number of bytes sent, or -errno. */
    final long send(MemorySegment message) {
        return libc.sendmsg(fd, message, 0);
    }

    /**
     * Validates the received packet's IP header, except for the hop limit, and narrows {@link #datagram()} to the VRRP
     * message.
     *
     * @return null if it is valid, else TRUNCATED, IP_HEADER or FRAGMENT
     */
    public abstract @Nullable RejectReason readHeader();

    /** Returns the last received packet, always in the same buffer. */
    @Override
    public final ByteBuffer datagram() {
        return bytes;
    }

    @Override
    public final void close() {
        if (fd >= 0) {
            libc.close(fd);
        }
        arena.close();
    }
}
