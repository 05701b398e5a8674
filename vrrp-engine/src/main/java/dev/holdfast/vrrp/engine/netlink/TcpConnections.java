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

/** Finds and resets TCP connections of any process. Source: sock_diag(7), linux/inet_diag.h. */
public final class TcpConnections implements AutoCloseable {
    private static final int NETLINK_SOCK_DIAG = 4;
    private static final int SOCK_DIAG_BY_FAMILY = 20;
    private static final int SOCK_DESTROY = 21;
    private static final byte IPPROTO_TCP = 6;
    private static final int ESTABLISHED_OR_CLOSE_WAIT = 1 << 1 | 1 << 8;

    /**
     * The size of {@code inet_diag_sockid}. It has a cookie, so a reset never hits a newer socket with the same ports.
     */
    private static final int ID_BYTES = 48;

    private static final long ANY_COOKIE = -1;

    /** The number of retransmissions at which a connection counts as stalled. On a LAN, that takes about 6 s. */
    private static final int STALLED_AFTER = 5;

    /** The attribute with {@code tcp_info}, linux/tcp.h. The attributes follow {@code inet_diag_msg}. */
    private static final int INET_DIAG_INFO = 2;

    private static final int ATTRIBUTES = 72;
    private static final int IDIAG_STATE = 1;
    private static final int IDIAG_RQUEUE = 56;
    private static final byte TCP_LISTEN = 10;
    private static final int TCPI_LAST_DATA_RECV = 52;
    private static final int TCPI_BYTES_RECEIVED = 128;

    private final Arena arena = Arena.ofConfined();
    private final Libc libc = new Libc(arena);
    private final MemorySegment buffer = arena.allocate(32 * 1024, 8);
    private final int fd =
            libc.socket(Linux.AF_NETLINK, Linux.SOCK_RAW | Linux.SOCK_CLOEXEC | Linux.SOCK_NONBLOCK, NETLINK_SOCK_DIAG);

    /** A connection, by its address family and its {@code inet_diag_sockid}. */
    private record Connection(int family, ByteBuffer id) {
        /** Returns the remote address. An IPv4-mapped IPv6 address is returned as IPv4. */
        InetAddress remote() {
            byte[] address = new byte[family == Linux.AF_INET ? 4 : 16];
            id.get(20, address);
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
                if (info.limit() >= TCPI_BYTES_RECEIVED + Long.BYTES && info.getLong(TCPI_BYTES_RECEIVED) > 0) {
                    Duration age = Duration.ofMillis(Integer.toUnsignedLong(info.getInt(TCPI_LAST_DATA_RECV)));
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
        return lookUp(server, client, socket -> socket.get(IDIAG_STATE) != TCP_LISTEN);
    }

    /**
     * Returns whether connections wait to be accepted at this IPv4 address and port.
     *
     * @throws SystemCallException if the kernel does not list sockets
     */
    public static boolean hasBacklog(InetSocketAddress server) {
        return lookUp(
                server, new InetSocketAddress(server.getAddress(), 0), socket -> socket.getInt(IDIAG_RQUEUE) != 0);
    }

    /** Tests the socket that a packet from the client would reach: the connection, or else the listener. */
    private static boolean lookUp(InetSocketAddress server, InetSocketAddress client, Predicate<ByteBuffer> test) {
        byte[] id = ByteBuffer.allocate(ID_BYTES)
                .putShort((short) server.getPort())
                .putShort((short) client.getPort())
                .put(4, server.getAddress().getAddress())
                .put(20, client.getAddress().getAddress())
                .putLong(40, ANY_COOKIE)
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
        for (int at = ATTRIBUTES; at + 4 <= socket.limit(); at += NetlinkCodec.align(socket.getShort(at))) {
            if (socket.getShort(at + 2) == INET_DIAG_INFO) {
                return socket.slice(at + 4, socket.getShort(at) - 4).order(ByteOrder.nativeOrder());
            }
        }
        return ByteBuffer.allocate(0);
    }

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
        List<Connection> all = new ArrayList<>();
        list(remote.getPort(), (connection, socket) -> {
            // inet_diag_msg: family, state, timer (1: retransmit), retransmissions, id.
            int retransmitted = socket.get(2) == 1 ? Byte.toUnsignedInt(socket.get(3)) : 0;
            if (retransmitted >= STALLED_AFTER && connection.remote().equals(remote.getAddress())) {
                all.add(connection);
            }
        });
        return all;
    }

    /** Lists the connections to a remote port. The kernel cannot filter them by address. */
    private void list(int remotePort, BiConsumer<Connection, ByteBuffer> each) {
        byte[] filter = ByteBuffer.allocate(ID_BYTES)
                .putShort((short) 0)
                .putShort((short) remotePort)
                .array();
        // A dual-stack socket lists its IPv4 connections under IPv6.
        for (int family : List.of(Linux.AF_INET, Linux.AF_INET6)) {
            int result = exchange(SOCK_DIAG_BY_FAMILY, NetlinkCodec.NLM_F_DUMP, family, filter, socket -> {
                byte[] id = new byte[ID_BYTES];
                socket.get(4, id);
                each.accept(new Connection(family, ByteBuffer.wrap(id)), socket.order(ByteOrder.nativeOrder()));
            });
            SystemCallException.check("cannot list the TCP connections", result);
        }
    }

    /** Sends an {@code inet_diag_req_v2}; returns 0 or -errno. */
    private int exchange(int type, int flags, int family, byte[] id, Consumer<ByteBuffer> sockets) {
        if (fd < 0) {
            return fd;
        }
        ByteBuffer bytes = buffer.asByteBuffer().order(ByteOrder.nativeOrder());
        NetlinkCodec.header(bytes, type, NetlinkCodec.NLM_F_REQUEST | flags, 1);
        bytes.put((byte) family)
                .put(IPPROTO_TCP)
                .put((byte) (1 << (INET_DIAG_INFO - 1)))
                .put((byte) 0)
                .putInt(ESTABLISHED_OR_CLOSE_WAIT)
                .put(id);
        NetlinkCodec.finish(bytes, 0);
        long length = libc.sendto(fd, buffer, bytes.position(), 0, Layouts.sockaddrNl(arena, 0));
        while (length > 0) {
            length = libc.recv(fd, buffer, 0);
            for (int at = 0; at < length; at += NetlinkCodec.align(bytes.getInt(at))) {
                int body = at + NetlinkCodec.HEADER;
                if (bytes.getShort(at + 4) != SOCK_DIAG_BY_FAMILY) {
                    // NLMSG_DONE and NLMSG_ERROR both start with the result.
                    return bytes.getInt(body);
                }
                sockets.accept(bytes.slice(body, bytes.getInt(at) - NetlinkCodec.HEADER));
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
