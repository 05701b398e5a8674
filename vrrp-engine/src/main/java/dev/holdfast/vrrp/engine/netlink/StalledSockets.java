package dev.holdfast.vrrp.engine.netlink;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.net.Inet4Address;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/** Finds and resets TCP connections of any process whose data is no longer acknowledged. Source: sock_diag(7), linux/inet_diag.h. */
public final class StalledSockets implements AutoCloseable {
    private static final int NETLINK_SOCK_DIAG = 4;
    private static final int SOCK_DIAG_BY_FAMILY = 20;
    private static final int SOCK_DESTROY = 21;
    private static final byte IPPROTO_TCP = 6;
    private static final int ESTABLISHED_OR_CLOSE_WAIT = 1 << 1 | 1 << 8;

    /** The size of {@code inet_diag_sockid}. It has a cookie, so a reset never hits a newer socket with the same ports. */
    private static final int ID_BYTES = 48;

    /** Each retransmission doubles the wait. On a LAN the fifth comes after 6 s of silence. */
    private static final int STALLED_AFTER = 5;

    private final Arena arena = Arena.ofConfined();
    private final Libc libc = new Libc(arena);
    private final MemorySegment buffer = arena.allocate(32 * 1024, 8);
    private final int fd =
            libc.socket(Linux.AF_NETLINK, Linux.SOCK_RAW | Linux.SOCK_CLOEXEC | Linux.SOCK_NONBLOCK, NETLINK_SOCK_DIAG);

    private StalledSockets() {}

    /**
     * Whether a connection to that address and port is stalled.
     *
     * @throws SystemCallException if the kernel does not list sockets
     */
    public static boolean existTo(InetSocketAddress remote) {
        try (StalledSockets sockets = new StalledSockets()) {
            return !sockets.find(remote).isEmpty();
        }
    }

    /**
     * Resets the stalled connections to that address and port, as {@code ss --kill} does. Needs CAP_NET_ADMIN.
     *
     * @return how many were reset
     * @throws SystemCallException with EOPNOTSUPP if the kernel lacks CONFIG_INET_DIAG_DESTROY
     */
    public static int resetTo(InetSocketAddress remote) {
        try (StalledSockets sockets = new StalledSockets()) {
            int count = 0;
            for (byte[] id : sockets.find(remote)) {
                int result = sockets.exchange(SOCK_DESTROY, AddressCodec.NLM_F_ACK, remote, id, _ -> {});
                if (!Errno.ENOENT.is(result)) {
                    SystemCallException.check("the kernel does not reset connections", result);
                    count++;
                }
            }
            return count;
        }
    }

    private List<byte[]> find(InetSocketAddress remote) {
        // The kernel filters by port, but not by address.
        byte[] filter = ByteBuffer.allocate(ID_BYTES)
                .putShort(2, (short) remote.getPort())
                .array();
        ByteBuffer address = ByteBuffer.wrap(remote.getAddress().getAddress());
        List<byte[]> found = new ArrayList<>();
        int result = exchange(SOCK_DIAG_BY_FAMILY, AddressCodec.NLM_F_DUMP, remote, filter, socket -> {
            // inet_diag_msg: family, state, timer (1: retransmit), retransmissions, id with the remote address at 20.
            boolean stalled = socket.get(2) == 1 && Byte.toUnsignedInt(socket.get(3)) >= STALLED_AFTER;
            if (stalled && socket.slice(4 + 20, address.limit()).equals(address)) {
                byte[] id = new byte[ID_BYTES];
                socket.get(4, id);
                found.add(id);
            }
        });
        SystemCallException.check("the kernel does not list connections", result);
        return found;
    }

    /** Sends an {@code inet_diag_req_v2}; returns 0 or -errno. */
    private int exchange(int type, int flags, InetSocketAddress remote, byte[] id, Consumer<ByteBuffer> sockets) {
        if (fd < 0) {
            return fd;
        }
        ByteBuffer bytes = buffer.asByteBuffer().order(ByteOrder.nativeOrder());
        AddressCodec.header(bytes, type, AddressCodec.NLM_F_REQUEST | flags, 1);
        int family = remote.getAddress() instanceof Inet4Address ? Linux.AF_INET : Linux.AF_INET6;
        bytes.put((byte) family)
                .put(IPPROTO_TCP)
                .putShort((short) 0)
                .putInt(ESTABLISHED_OR_CLOSE_WAIT)
                .put(id);
        AddressCodec.finish(bytes, 0);
        long length = libc.sendto(fd, buffer, bytes.position(), 0, Layouts.sockaddrNl(arena, 0));
        while (length > 0) {
            length = libc.recv(fd, buffer, 0);
            for (int at = 0; at < length; at += AddressCodec.align(bytes.getInt(at))) {
                int body = at + AddressCodec.HEADER;
                if (bytes.getShort(at + 4) != SOCK_DIAG_BY_FAMILY) {
                    // NLMSG_DONE and NLMSG_ERROR both start with the result.
                    return bytes.getInt(body);
                }
                sockets.accept(bytes.slice(body, bytes.getInt(at) - AddressCodec.HEADER));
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
