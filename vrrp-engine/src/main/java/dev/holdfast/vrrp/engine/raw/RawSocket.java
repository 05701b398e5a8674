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
 * A non-blocking socket of protocol 112 that receives and sends on one interface, for all virtual routers there.
 * Belongs to the thread that opened it.
 */
public abstract sealed class RawSocket implements ReceivedDatagram, AutoCloseable permits Ipv4Socket, Ipv6Socket {
    /** An IPv4 header with options, 255 addresses and a trailer, with room to spare. */
    private static final int MAX_DATAGRAM = 2048;

    /** Room for 255 instances that advertise at the same moment, several times over. */
    private static final int RECEIVE_BUFFER = 1024 * 1024;

    /**
     * Advertisements that wait for a dead peer's MAC count against the socket, up to 208 KiB for each peer (unres_qlen_bytes).
     * That is the whole default buffer. This limit leaves room beside dozens of dead peers, and reserves no memory.
     */
    private static final int SEND_BUFFER = 8 * 1024 * 1024;

    /** Internetwork control (RFC 9568 section 5.1.1 leaves it open, keepalived does the same). */
    static final int TRAFFIC_CLASS_CONTROL = 0xC0;

    /** The highest priority that queueing disciplines know without CAP_NET_ADMIN. */
    private static final int PRIORITY_CONTROL = 6;

    final Libc libc;
    final int ifindex;
    final int fd;
    final Arena arena = Arena.ofConfined();
    final MemorySegment buffer = arena.allocate(MAX_DATAGRAM, 8);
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
     * Opens one.
     *
     * @param libc system calls
     * @param family whose packets
     * @param ifindex the interface
     * @throws SystemCallException if the kernel refuses; nothing stays open then
     */
    public static RawSocket open(Libc libc, IpFamily family, int ifindex) {
        RawSocket socket = switch (family) {
            case IPV4 -> new Ipv4Socket(libc, ifindex);
            case IPV6 -> new Ipv6Socket(libc, ifindex);
        };
        try {
            SystemCallException.check("cannot open a raw socket", socket.fd);
            socket.set("SO_BINDTOIFINDEX", Linux.SOL_SOCKET, Linux.SO_BINDTOIFINDEX, ifindex);
            socket.configure();
            // The remaining options are optional; advertisements work without them.
            libc.setsockopt(socket.fd, Linux.SOL_SOCKET, Linux.SO_PRIORITY, PRIORITY_CONTROL);
            libc.setsockopt(socket.fd, Linux.SOL_SOCKET, Linux.SO_SNDBUFFORCE, SEND_BUFFER);
            libc.setsockopt(socket.fd, Linux.SOL_SOCKET, Linux.SO_RCVBUFFORCE, RECEIVE_BUFFER);
            return socket;
        } catch (SystemCallException e) {
            socket.close();
            throw e;
        }
    }

    /**
     * Opens a receive-only socket for IPv4 advertisements whose source is an address of this host. The kernel drops them before a raw socket sees them.
     *
     * @param sources the addresses
     * @throws SystemCallException if the kernel refuses; nothing stays open then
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
     * @throws SystemCallException if the kernel refuses; nothing stays open then
     */
    public static RawSocket openToSend(Libc libc, IpFamily family, int ifindex) {
        RawSocket socket = open(libc, family, ifindex);
        socket.sendOnly = true;
        try {
            SystemCallException.check(
                    "cannot attach a filter to the raw socket", Bpf.attach(libc, socket.fd, Bpf.DROP));
            if (family == IpFamily.IPV6) {
                socket.set("IPV6_FREEBIND", Linux.IPPROTO_IPV6, Linux.IPV6_FREEBIND, 1);
            }
            return socket;
        } catch (SystemCallException e) {
            socket.close();
            throw e;
        }
    }

    /** Sets the family's options: hop limit, only joined groups, no multicast loopback. */
    abstract void configure();

    /** Joins or leaves a group on the interface; the result of setsockopt. */
    abstract int membership(IpAddress group, boolean member);

    final void set(String option, int level, int name, int value) {
        SystemCallException.check("cannot set " + option + " on a raw socket", libc.setsockopt(fd, level, name, value));
    }

    /**
     * Joins these groups and leaves all others. It is safe to call again. A send-only socket joins none.
     *
     * @throws SystemCallException if the kernel refuses
     */
    public final void setGroups(Set<IpAddress> groups) {
        if (sendOnly) {
            return;
        }
        for (IpAddress group : groups) {
            if (!joined.contains(group)) {
                SystemCallException.check("cannot join multicast group " + group, membership(group, true));
                joined.add(group);
            }
        }
        joined.removeIf(group -> !groups.contains(group) && membership(group, false) >= 0);
    }

    /**
     * Makes the kernel drop unwanted packets, if it can. That costs a tenth of reading them.
     *
     * @param virtualRouterIds whose advertisements are heard; null: all
     * @param blockedSenders blocked senders
     */
    public final void setFilter(int @Nullable [] virtualRouterIds, Collection<IpAddress> blockedSenders) {
        Bpf.attach(libc, fd, AdvertisementBpfFilter.program(loadVirtualRouterId(), virtualRouterIds, blockedSenders));
    }

    /** The BPF instructions that load the virtual router id, from where the family's sockets see a packet. */
    abstract long[] loadVirtualRouterId();

    /** The descriptor to watch for input. */
    public final int fd() {
        return fd;
    }

    /** The interface it was opened on. */
    @Override
    public final int ifindex() {
        return ifindex;
    }

    /**
     * Takes the next datagram into {@link #datagram()}.
     *
     * @return its length, or -1 if none is waiting, or the socket had an error to report
     */
    public abstract int receive();

    /** Sends a {@code struct msghdr}, and returns the number of bytes sent, or -errno. */
    final long send(MemorySegment message) {
        return libc.sendmsg(fd, message, 0);
    }

    /**
     * Checks the IP header of what was received, except the hop limit, and leaves the VRRP message in {@link
     * #datagram()}.
     *
     * @return null if it is valid, else TRUNCATED, IP_HEADER or FRAGMENT
     */
    public abstract @Nullable RejectReason readHeader();

    /** What {@link #receive} took last; always the same buffer. */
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
