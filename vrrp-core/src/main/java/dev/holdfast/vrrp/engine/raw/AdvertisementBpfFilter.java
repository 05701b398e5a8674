package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.Collection;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/** Builds the classic BPF program with which the kernel filters advertisements by sender and virtual router ID. */
final class AdvertisementBpfFilter {
    /** The offset of the source address in the IP header. */
    private static final int IPV4_SOURCE_OFFSET = 12;

    private static final int IPV6_SOURCE_OFFSET = 8;

    private AdvertisementBpfFilter() {}

    /**
     * Builds the program.
     *
     * @param loadId the instructions that load the virtual router ID into the accumulator
     * @param virtualRouterIds the IDs to accept, or null for all
     * @param blockedSenders the source addresses to drop
     */
    static long[] program(long[] loadId, int @Nullable [] virtualRouterIds, Collection<IpAddress> blockedSenders) {
        LongStream.Builder program = LongStream.builder();
        for (IpAddress sender : blockedSenders) {
            int sourceOffset = sender.family() == IpFamily.IPV4 ? IPV4_SOURCE_OFFSET : IPV6_SOURCE_OFFSET;
            Bpf.endIfEqual(program, Bpf.NETWORK_HEADER + sourceOffset, sender.toBytes(), Bpf.DROP);
        }
        if (virtualRouterIds == null) {
            return program.add(Bpf.PASS).build().toArray();
        }
        LongStream.of(loadId).forEach(program);
        return Bpf.passOnly(program, virtualRouterIds);
    }
}
