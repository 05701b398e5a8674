package dev.holdfast.vrrp.engine.raw;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.Collection;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * The classic BPF program that lets the advertisements of some virtual routers pass, or of all, except those of some
 * senders.
 */
final class AdvertisementBpfFilter {
    /** Where the sender is in the IP header. */
    private static final int IPV4_SOURCE = 12;

    private static final int IPV6_SOURCE = 8;

    private AdvertisementBpfFilter() {}

    /**
     * The program.
     *
     * @param load leaves the virtual router id in the accumulator
     * @param virtualRouterIds null: all
     * @param blockedSenders blocked senders
     */
    static long[] program(long[] load, int @Nullable [] virtualRouterIds, Collection<IpAddress> blockedSenders) {
        LongStream.Builder program = LongStream.builder();
        for (IpAddress sender : blockedSenders) {
            int source = sender.family() == IpFamily.IPV4 ? IPV4_SOURCE : IPV6_SOURCE;
            Bpf.endIfEqual(program, Bpf.NETWORK_HEADER + source, sender.toBytes(), Bpf.DROP);
        }
        if (virtualRouterIds == null) {
            return program.add(Bpf.PASS).build().toArray();
        }
        LongStream.of(load).forEach(program);
        return Bpf.passOnly(program, virtualRouterIds);
    }
}
