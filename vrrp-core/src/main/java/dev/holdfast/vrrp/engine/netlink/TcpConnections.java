package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.BinaryOperator;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds and resets TCP connections of any process; see sock_diag(7) and linux/inet_diag.h. Each public method uses its
 * own short-lived instance, which owns one netlink socket. The kernel describes each TCP socket as follows, with ports
 * and addresses in network byte order:
 *
 * <pre>
 * inet_diag_msg:    u8 family | u8 state | u8 timer | u8 retransmissions | inet_diag_sockid | u32 expires
 *                   | u32 receive queue | u32 send queue | u32 uid | u32 inode | attributes
 * inet_diag_sockid: u16 local port | u16 remote port | u8[16] local address | u8[16] remote address
 *                   | u32 interface | u64 cookie
 * </pre>
 */
public final class TcpConnections implements AutoCloseable {
    private static final int NETLINK_SOCK_DIAG = 4;
    private static final int SOCK_DIAG_BY_FAMILY = 20;
    private static final int SOCK_DESTROY = 21;

    private static final int TCP_ESTABLISHED = 1;
    private static final int TCP_CLOSE_WAIT = 8;
    private static final int TCP_LISTEN = 10;
    private static final int LISTED_STATES_MASK = 1 << TCP_ESTABLISHED | 1 << TCP_CLOSE_WAIT;

    /**
     * The size of {@code inet_diag_sockid}. It has a cookie, so a reset never hits a newer socket with the same ports.
     */
    private static final int ID_BYTES = 48;

    private static final int ID_LOCAL_ADDRESS_OFFSET = 4;
    private static final int ID_REMOTE_ADDRESS_OFFSET = 20;
    private static final int ID_COOKIE_OFFSET = 40;
    private static final long ANY_COOKIE = -1;

    /** The number of retransmissions at which a connection counts as stalled. On a LAN, that takes about 6 s. */
    private static final int STALLED_RETRANSMISSIONS = 5;

    // Offsets in inet_diag_msg.
    private static final int STATE_OFFSET = 1;
    private static final int TIMER_OFFSET = 2;
    private static final int RETRANSMISSIONS_OFFSET = 3;
    private static final int ID_OFFSET = 4;
    private static final int RECEIVE_QUEUE_OFFSET = 56;
    private static final int ATTRIBUTES_OFFSET = 72;

    /** The value of the timer field while the retransmission timer is running. */
    private static final int RETRANSMIT_TIMER = 1;

    /** The type of the attribute that contains {@code tcp_info}. */
    private static final int INET_DIAG_INFO = 2;

    /** The bit with which a request asks for that attribute. */
    private static final byte WITH_TCP_INFO = 1 << (INET_DIAG_INFO - 1);

    // Offsets in tcp_info, linux/tcp.h.
    private static final int LAST_DATA_RECV_OFFSET = 52;
    private static final int BYTES_RECEIVED_OFFSET = 128;

    private final Arena arena = Arena.ofConfined();
    private final Libc libc = new Libc(arena);
    private final MemorySegment buffer = arena.allocate(32 * 1024, Long.BYTES);

    /** The netlink socket, or -errno, which {@link #exchange} then returns. */
    private final int fd =
            libc.socket(Linux.AF_NETLINK, Linux.SOCK_RAW | Linux.SOCK_CLOEXEC | Linux.SOCK_NONBLOCK, NETLINK_SOCK_DIAG);

    /** A connection, by its address family and its {@code inet_diag_sockid}. */
    private record Connection(int family, ByteBuffer id) {
        /** Returns the remote address. An IPv4-mapped IPv6 address is returned as IPv4. */
        InetAddress remote() {
            byte[] address = new byte[family == Linux.AF_INET ? 4 : 16];
            id.get(ID_REMOTE_ADDRESS_OFFSET, address);
            try {
                return InetAddress.getByAddress(address);
            } catch (UnknownHostException e) {
                throw new AssertionError("both lengths are valid", e);
            }
        }
    }

    private TcpConnections() {}

    /**
     * Returns whether a connection to this address and port is stalled: its data is no longer acknowledged.
     *
     * @throws SystemCallException if the kernel does not list sockets
     */
    public static boolean stalledTo(InetSocketAddress remote) {
        try (TcpConnections sockets = new TcpConnections()) {
            return !sockets.findStalled(remote).isEmpty();
        }
    }

    /**
     * Resets the stalled connections to that address and port, as {@code ss --kill} does. Needs CAP_NET_ADMIN.
     *
     * @return how many were reset
     * @throws SystemCallException with EOPNOTSUPP if the kernel lacks CONFIG_INET_DIAG_DESTROY
     */
    public static int resetStalledTo(InetSocketAddress remote) {
        try (TcpConnections sockets = new TcpConnections()) {
            return sockets.reset(sockets.findStalled(remote));
        }
    }

    /**
     * Returns the time since each host last sent data on any connection to the given remote port. It throws as {@link
     * #stalledTo} does.
     */
    public static Map<InetAddress, Duration> silencesTo(int port) {
        Map<InetAddress, Duration> silences = new HashMap<>();
        try (TcpConnections sockets = new TcpConnections()) {
            sockets.list(port, (connection, socket) -> {
                ByteBuffer info = tcpInfo(socket);
                if (info.limit() >= BYTES_RECEIVED_OFFSET + Long.BYTES && info.getLong(BYTES_RECEIVED_OFFSET) > 0) {
                    Duration age = Duration.ofMillis(Integer.toUnsignedLong(info.getInt(LAST_DATA_RECV_OFFSET)));
                    silences.merge(connection.remote(), age, BinaryOperator.minBy(Comparator.naturalOrder()));
                }
            });
        }
        return silences;
    }

    /**
     * Returns whether the server's end of an IPv4 connection, which may be half open, is in this network namespace.
     * That is not the case if the connection is forwarded to a container.
     *
     * @throws SystemCallException if the kernel does not list sockets
     */
    public static boolean hasServerEnd(InetSocketAddress server, InetSocketAddress client) {
        return lookUp(server, client, socket -> socket.get(STATE_OFFSET) != TCP_LISTEN);
    }

    /**
     * Returns whether connections wait to be accepted at this IPv4 address and port.
     *
     * @throws SystemCallException if the kernel does not list sockets
     */
    public static boolean hasBacklog(InetSocketAddress server) {
        // No connection has client port 0, so this finds the listener, whose receive queue is its backlog.
        return lookUp(
                server,
                new InetSocketAddress(server.getAddress(), 0),
                socket -> socket.getInt(RECEIVE_QUEUE_OFFSET) != 0);
    }

    /** Tests the socket that a packet from the client would reach: the connection, or else the listener. */
    private static boolean lookUp(InetSocketAddress server, InetSocketAddress client, Predicate<ByteBuffer> test) {
        byte[] id = ByteBuffer.allocate(ID_BYTES)
                .putShort((short) server.getPort())
                .putShort((short) client.getPort())
                .put(ID_LOCAL_ADDRESS_OFFSET, server.getAddress().getAddress())
                .put(ID_REMOTE_ADDRESS_OFFSET, client.getAddress().getAddress())
                .putLong(ID_COOKIE_OFFSET, ANY_COOKIE)
                .array();
        AtomicBoolean matches = new AtomicBoolean();
        try (TcpConnections sockets = new TcpConnections()) {
            int result = sockets.exchange(
                    SOCK_DIAG_BY_FAMILY,
                    NetlinkCodec.NLM_F_ACK,
                    Linux.AF_INET,
                    id,
                    socket -> matches.set(test.test(socket)));
            if (!Errno.ENOENT.is(result)) {
                SystemCallException.check("cannot look up a TCP socket", result);
            }
        }
        return matches.get();
    }

    /** Returns a socket's {@code tcp_info}, or an empty buffer if the kernel sent none. */
    private static ByteBuffer tcpInfo(ByteBuffer socket) {
        for (int at = ATTRIBUTES_OFFSET;
                at + NetlinkCodec.ATTRIBUTE_HEADER_BYTES <= socket.limit();
                at += NetlinkCodec.align(socket.getShort(at))) {
            if (socket.getShort(at + NetlinkCodec.ATTRIBUTE_TYPE_OFFSET) == INET_DIAG_INFO) {
                return socket.slice(
                                at + NetlinkCodec.ATTRIBUTE_HEADER_BYTES,
                                socket.getShort(at) - NetlinkCodec.ATTRIBUTE_HEADER_BYTES)
                        .order(ByteOrder.nativeOrder());
            }
        }
        return ByteBuffer.allocate(0);
    }

    /** Returns the number of connections that were reset, not counting those that had already closed (ENOENT). */
    private int reset(List<Connection> connections) {
        int count = 0;
        for (Connection connection : connections) {
            int result = exchange(
                    SOCK_DESTROY,
                    NetlinkCodec.NLM_F_ACK,
                    connection.family(),
                    connection.id().array(),
                    _ -> {});
            if (!Errno.ENOENT.is(result)) {
                SystemCallException.check("cannot reset a TCP connection", result);
                count++;
            }
        }
        return count;
    }

    private List<Connection> findStalled(InetSocketAddress remote) {
        List<Connection> stalled = new ArrayList<>();
        list(remote.getPort(), (connection, socket) -> {
            int retransmissions = socket.get(TIMER_OFFSET) == RETRANSMIT_TIMER
                    ? Byte.toUnsignedInt(socket.get(RETRANSMISSIONS_OFFSET))
                    : 0;
            if (retransmissions >= STALLED_RETRANSMISSIONS
                    && connection.remote().equals(remote.getAddress())) {
                stalled.add(connection);
            }
        });
        return stalled;
    }

    /** Lists the connections to a remote port. The kernel cannot filter them by address. */
    private void list(int remotePort, BiConsumer<Connection, ByteBuffer> each) {
        byte[] filter = ByteBuffer.allocate(ID_BYTES)
                .putShort((short) 0) // Any local port.
                .putShort((short) remotePort)
                .array();
        // A dual-stack socket lists its IPv4 connections under IPv6.
        for (int family : List.of(Linux.AF_INET, Linux.AF_INET6)) {
            int result = exchange(SOCK_DIAG_BY_FAMILY, NetlinkCodec.NLM_F_DUMP, family, filter, socket -> {
                byte[] id = new byte[ID_BYTES];
                socket.get(ID_OFFSET, id);
                each.accept(new Connection(family, ByteBuffer.wrap(id)), socket.order(ByteOrder.nativeOrder()));
            });
            SystemCallException.check("cannot list the TCP connections", result);
        }
    }

    /** Sends an {@code inet_diag_req_v2}, passes on each {@code inet_diag_msg} of the response, and returns 0 or -errno. */
    private int exchange(int type, int flags, int family, byte[] id, Consumer<ByteBuffer> sockets) {
        if (fd < 0) {
            return fd;
        }
        ByteBuffer bytes = buffer.asByteBuffer().order(ByteOrder.nativeOrder());
        NetlinkCodec.beginMessage(bytes, type, NetlinkCodec.NLM_F_REQUEST | flags, /* sequence= */ 1);
        bytes.put((byte) family)
                .put((byte) Linux.IPPROTO_TCP)
                .put(WITH_TCP_INFO)
                .put((byte) 0) // Padding.
                .putInt(LISTED_STATES_MASK)
                .put(id);
        NetlinkCodec.endMessage(bytes, 0);
        long length = libc.sendto(fd, buffer, bytes.position(), 0, Layouts.sockaddrNl(arena, 0));
        while (length > 0) {
            length = libc.recv(fd, buffer, 0);
            for (int at = 0; at < length; at += NetlinkCodec.align(bytes.getInt(at))) {
                int body = at + NetlinkCodec.HEADER_BYTES;
                if (bytes.getShort(at + NetlinkCodec.TYPE_OFFSET) != SOCK_DIAG_BY_FAMILY) {
                    // NLMSG_DONE and NLMSG_ERROR both start with the result.
                    return bytes.getInt(body);
                }
                sockets.accept(bytes.slice(body, bytes.getInt(at) - NetlinkCodec.HEADER_BYTES));
            }
        }
        return (int) length;
    }

    @Override
    public void close() {
        if (fd >= 0) {
            libc.close(fd);
        }
        arena.close();
    }
}
