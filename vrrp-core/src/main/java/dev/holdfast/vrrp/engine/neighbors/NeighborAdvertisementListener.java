package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.AddressClaim;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.NeighborDiscovery;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/**
 * Receives solicited and unsolicited neighbor advertisements for the watched IPv6 addresses. It uses a raw ICMPv6
 * socket, because a packet socket would run its filter for every IPv6 packet on the link.
 */
public final class NeighborAdvertisementListener extends AddressClaimSocket {
    private static final int RECEIVE_BYTES = 256;

    /** The 32-bit words of struct icmp6_filter, in which a set bit blocks an ICMPv6 type (RFC 3542 section 3.2). */
    private static final int FILTER_WORDS = 8;

    private static final int BLOCK_ALL_TYPES = ~0;
    private static final int ADVERTISEMENT_TYPE = 136;

    private static final int ICMP_TARGET_OFFSET = 8;
    private static final int IPV6_HOP_LIMIT_OFFSET = 7;
    private static final int WORDS_PER_ADDRESS = 4;
    /** A load and a comparison for each word, and the verdict. */
    private static final int INSTRUCTIONS_PER_ADDRESS = 2 * WORDS_PER_ADDRESS + 1;
    /** Three for the hop limit, and the final drop. */
    private static final int FIXED_INSTRUCTIONS = 4;

    private static final int MAX_ADDRESSES = (Bpf.MAX_INSTRUCTIONS - FIXED_INSTRUCTIONS) / INSTRUCTIONS_PER_ADDRESS;

    /** @throws SystemCallException if a system call fails, in which case nothing is left open */
    public NeighborAdvertisementListener(Libc libc, int ifindex) {
        super(libc, Linux.AF_INET6, Linux.IPPROTO_ICMPV6, RECEIVE_BYTES);
        try {
            SystemCallException.check("cannot open a raw socket for neighbor advertisements", fd);
            setOption("ICMPV6_FILTER", Linux.IPPROTO_ICMPV6, Linux.ICMPV6_FILTER, advertisementsOnlyFilter());
            listenFor(List.of());
            setOption(
                    "SO_BINDTOIFINDEX",
                    Linux.SOL_SOCKET,
                    Linux.SO_BINDTOIFINDEX,
                    arena.allocateFrom(ValueLayout.JAVA_INT, ifindex));
        } catch (SystemCallException e) {
            close();
            throw e;
        }
    }

    private MemorySegment advertisementsOnlyFilter() {
        MemorySegment filter = arena.allocate(ValueLayout.JAVA_INT, FILTER_WORDS);
        for (int word = 0; word < FILTER_WORDS; word++) {
            filter.setAtIndex(ValueLayout.JAVA_INT, word, BLOCK_ALL_TYPES);
        }
        int advertisementBit = 1 << (ADVERTISEMENT_TYPE % Integer.SIZE);
        filter.setAtIndex(ValueLayout.JAVA_INT, ADVERTISEMENT_TYPE / Integer.SIZE, ~advertisementBit);
        return filter;
    }

    private void setOption(String option, int level, int name, MemorySegment value) {
        SystemCallException.check(
                "cannot set " + option + " on the raw socket for neighbor advertisements",
                libc.setsockopt(fd, level, name, value));
    }

    @Override
    public void listenFor(Collection<IpAddress> addresses) {
        SystemCallException.check(
                "cannot attach a filter to the raw socket for neighbor advertisements",
                Bpf.attach(libc, fd, filter(List.copyOf(addresses))));
    }

    /**
     * Builds a BPF program that accepts advertisements for these targets, unless they were routed (RFC 4861 section
     * 7.1.2). Its offsets are relative to the ICMPv6 header. If there are too many targets for one program, it accepts
     * every packet, which is harmless because the receiver checks the address again.
     */
    static long[] filter(List<IpAddress> targets) {
        if (targets.size() > MAX_ADDRESSES) {
            return new long[] {Bpf.PASS};
        }
        LongStream.Builder program = LongStream.builder()
                .add(Bpf.load(Bpf.LOAD_BYTE, Bpf.NETWORK_HEADER + IPV6_HOP_LIMIT_OFFSET))
                .add(Bpf.instruction(Bpf.JUMP_IF_EQUAL, /* ifTrue= */ 1, /* ifFalse= */ 0, Advertisement.HOP_LIMIT))
                .add(Bpf.DROP);
        for (IpAddress target : targets) {
            Bpf.endIfEqual(program, ICMP_TARGET_OFFSET, target.toBytes(), Bpf.PASS);
        }
        return program.add(Bpf.DROP).build().toArray();
    }

    @Override
    Optional<AddressClaim> parse(ByteBuffer icmp) {
        return NeighborDiscovery.parseAdvertisement(icmp);
    }
}
