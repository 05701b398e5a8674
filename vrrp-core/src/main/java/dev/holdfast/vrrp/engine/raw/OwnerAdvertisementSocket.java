package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.Collection;
import java.util.stream.LongStream;

/**
 * A packet socket that receives the address owner's advertisements; see packet(7). The owner may send them from the VIP
 * itself. While this host also has that VIP, the IP stack drops them because their source is a local address, but a
 * packet socket sees them before that.
 */
final class OwnerAdvertisementSocket extends Ipv4Socket {
    // Offsets in the IPv4 header.
    private static final int PROTOCOL_OFFSET = 9;
    private static final int SOURCE_OFFSET = 12;

    /** The filter has five fixed instructions, and two for each source. */
    private static final int MAX_SOURCES = (Bpf.MAX_INSTRUCTIONS - 5) / 2;

    /** A placeholder, because bind(2) only uses the protocol and the interface of a link-layer address. */
    private static final byte[] UNUSED_MAC = new byte[6];

    private final Collection<IpAddress> sources;

    OwnerAdvertisementSocket(Libc libc, int ifindex, Collection<IpAddress> sources) {
        // With protocol 0, the socket receives nothing until it is bound, which happens after the filter is attached.
        super(
                libc,
                libc.socket(Linux.AF_PACKET, Linux.SOCK_DGRAM | Linux.SOCK_NONBLOCK | Linux.SOCK_CLOEXEC, 0),
                ifindex);
        this.sources = sources;
    }

    @Override
    void configure() {
        SystemCallException.check(
                "cannot attach a filter to the packet socket for advertisements",
                Bpf.attach(libc, fd, program(sources)));
        SystemCallException.check(
                "cannot bind the packet socket for advertisements",
                libc.bind(fd, Layouts.sockaddrLl(arena, Linux.ETH_P_IP, ifindex, UNUSED_MAC)));
    }

    /** Accepts advertisements from these sources. Sources that do not fit into one program are left out. */
    static long[] program(Collection<IpAddress> sources) {
        int[] wanted = sources.stream()
                .mapToInt(address -> (int) address.low())
                .limit(MAX_SOURCES)
                .toArray();
        LongStream.Builder program = LongStream.builder()
                .add(Bpf.load(Bpf.LOAD_BYTE, PROTOCOL_OFFSET))
                .add(Bpf.skipIfEqual(Linux.IPPROTO_VRRP, 1))
                .add(Bpf.DROP)
                .add(Bpf.load(Bpf.LOAD_WORD, SOURCE_OFFSET));
        return Bpf.passOnly(program, wanted);
    }
}
