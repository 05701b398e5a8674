package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.AddressClaim;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Receives other hosts' claims to a set of addresses, for one address family on one interface. A socket filter drops
 * all other traffic in the kernel. Use it only on the thread that opened it.
 */
public abstract sealed class AddressClaimSocket implements AutoCloseable
        permits ArpListener, NeighborAdvertisementListener {
    /** The maximum number of packets to read at a time, so that a flood cannot delay the timers. */
    private static final int MAX_PACKETS_PER_DRAIN = 64;

    final Libc libc;
    final int fd;
    final Arena arena = Arena.ofConfined();
    private final MemorySegment buffer;
    private final ByteBuffer bytes;

    /** Opens a raw socket. The subclass checks {@link #fd}, which may be -errno. */
    AddressClaimSocket(Libc libc, int domain, int protocol, int receiveBytes) {
        this.libc = libc;
        this.buffer = arena.allocate(receiveBytes, 8);
        this.bytes = buffer.asByteBuffer();
        this.fd = libc.socket(domain, Linux.SOCK_RAW | Linux.SOCK_NONBLOCK | Linux.SOCK_CLOEXEC, protocol);
    }

    /**
     * Opens a socket for the claims of one address family.
     *
     * @throws SystemCallException if a system call fails, in which case nothing is left open
     */
    static AddressClaimSocket open(Libc libc, IpFamily family, int ifindex) {
        return switch (family) {
            case IPV4 -> new ArpListener(libc, ifindex);
            case IPV6 -> new NeighborAdvertisementListener(libc, ifindex);
        };
    }

    /** Listens only for claims to these addresses, which must be of its family. */
    public abstract void listenFor(Collection<IpAddress> addresses);

    /** Extracts the claim from a received packet, if it contains one. */
    abstract Optional<AddressClaim> parse(ByteBuffer packet);

    /** Returns the descriptor to watch for input. */
    public final int fd() {
        return fd;
    }

    /** Passes the queued claims to the consumer, up to {@value #MAX_PACKETS_PER_DRAIN}. */
    public final void drain(Consumer<AddressClaim> out) {
        for (int i = 0; i < MAX_PACKETS_PER_DRAIN; i++) {
            long received = libc.recv(fd, buffer, 0);
            if (received < 0) {
                if (Errno.EAGAIN.is(received)) {
                    return;
                }
                continue;
            }
            bytes.clear().limit((int) received);
            parse(bytes).ifPresent(out);
        }
    }

    @Override
    public final void close() {
        if (fd >= 0) {
            libc.close(fd);
        }
        arena.close();
    }
}
