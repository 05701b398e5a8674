package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.function.Consumer;

/** Receives kernel events about added, changed and removed links and addresses. Never blocks. */
public final class NetlinkEvents implements AutoCloseable {
    private static final int RTMGRP_LINK = 0x1;
    private static final int RTMGRP_IPV4_IFADDR = 0x10;
    private static final int RTMGRP_IPV6_IFADDR = 0x100;
    private static final int RECEIVE_BUFFER_BYTES = 64 * 1024;
    private static final int SOCKET_BUFFER_BYTES = 1024 * 1024;

    private final Libc libc;
    private final int fd;
    private final MemorySegment buffer;
    private final ByteBuffer bytes;

    /**
     * @param arena allocates the buffers, and must outlive this object
     * @throws SystemCallException if the netlink socket cannot be opened
     */
    public NetlinkEvents(Libc libc, Arena arena) {
        this.libc = libc;
        this.buffer = arena.allocate(RECEIVE_BUFFER_BYTES, Long.BYTES);
        this.bytes = buffer.asByteBuffer();
        MemorySegment groups = Layouts.sockaddrNl(arena, RTMGRP_LINK | RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR);
        this.fd = netlinkSocket(libc, groups, Linux.SOCK_NONBLOCK);
        libc.setsockopt(fd, Linux.SOL_SOCKET, Linux.SO_RCVBUFFORCE, SOCKET_BUFFER_BYTES);
    }

    /**
     * Filters out events for addresses that the given client adds or changes.
     *
     * @param renewals a client that only renews lifetimes
     */
    public void ignoreRenewalsBy(NetlinkClient renewals) {
        SystemCallException.check(
                "cannot attach a filter for netlink events", Bpf.attach(libc, fd, renewalFilter(renewals.port())));
    }

    /**
     * Builds a filter that drops the events of our own renewals, so that hundreds of VIPs do not keep waking the event
     * loop. The values are byte-swapped, because netlink is little-endian on all supported machines, while BPF loads in
     * network byte order. IPv6 events have no port ID, so they always pass.
     *
     * @param port the port ID of a socket that is only used for renewals
     */
    private static long[] renewalFilter(int port) {
        int newAddress = Short.reverseBytes((short) AddressCodec.RTM_NEWADDR) & 0xFFFF;
        return new long[] {
            Bpf.load(Bpf.LOAD_HALF, NetlinkCodec.TYPE_OFFSET),
            Bpf.skipUnlessEqual(newAddress, 3), // To PASS.
            Bpf.load(Bpf.LOAD_WORD, NetlinkCodec.PORT_OFFSET),
            Bpf.skipUnlessEqual(Integer.reverseBytes(port), 1), // To PASS.
            Bpf.DROP,
            Bpf.PASS
        };
    }

    /** Opens and binds an rtnetlink socket with additional SOCK_* flags, and returns its descriptor. */
    static int netlinkSocket(Libc libc, MemorySegment address, int typeFlags) {
        int type = Linux.SOCK_RAW | Linux.SOCK_CLOEXEC | typeFlags;
        int fd = SystemCallException.check(
                "cannot open a netlink socket", libc.socket(Linux.AF_NETLINK, type, Linux.NETLINK_ROUTE));
        int bound = libc.bind(fd, address);
        if (bound < 0) {
            libc.close(fd);
            throw new SystemCallException("cannot bind a netlink socket", bound);
        }
        return fd;
    }

    /** Returns the descriptor to watch for input. */
    public int fd() {
        return fd;
    }

    /**
     * Delivers all waiting events.
     *
     * @return false if an event was lost or unreadable, so that a new dump is needed
     */
    public boolean drain(Consumer<? super NetlinkMessage> out) {
        boolean complete = true;
        while (true) {
            long received = libc.recv(fd, buffer, 0);
            if (Errno.EAGAIN.is(received)) {
                return complete;
            }
            if (received < 0) {
                // ENOBUFS reports lost messages only once. Any other error except EINTR would repeat forever.
                complete = false;
                if (!Errno.ENOBUFS.is(received) && !Errno.EINTR.is(received)) {
                    return false;
                }
                continue;
            }
            bytes.clear().limit((int) received);
            complete &= NetlinkCodec.read(bytes, out);
        }
    }

    @Override
    public void close() {
        libc.close(fd);
    }
}
