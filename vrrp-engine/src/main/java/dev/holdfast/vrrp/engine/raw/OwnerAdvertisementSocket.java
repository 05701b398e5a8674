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
    private static final int PROTOCOL_OFFSET = 9;
    private static final int SOURCE_OFFSET = 12;
    private static final byte[] ANY = new byte[6];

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
                libc.bind(fd, Layouts.sockaddrLl(arena, Linux.ETH_P_IP, ifindex, ANY)));
    }

    /** Accepts advertisements from these sources. Sources that do not fit into one program are left out. */
    static long[] program(Collection<IpAddress> sources) {
        int[] wanted = sources.stream()
                .mapToInt(address -> (int) address.low())
                .limit((Bpf.MAX_INSTRUCTIONS - 5) / 2)
                .toArray();
        LongStream.Builder program = LongStream.builder()
                .add(Bpf.load(Bpf.LOAD_BYTE, PROTOCOL_OFFSET))
                .add(Bpf.instruction(Bpf.JUMP_IF_EQUAL, 1, 0, Linux.IPPROTO_VRRP))
                .add(Bpf.DROP)
                .add(Bpf.load(Bpf.LOAD_WORD, SOURCE_OFFSET));
        return Bpf.passOnly(program, wanted);
    }
}
