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
final class AdvertBpfFilter {
    /** Where the sender is in the IP header. */
    private static final int IPV4_SOURCE = 12;

    private static final int IPV6_SOURCE = 8;

    private AdvertBpfFilter() {}

    /**
     * The program.
     *
     * @param load leaves the virtual router id in the accumulator
     * @param virtualRouterIds null: all
     * @param blockedSenders blocked senders
     */
    static long[] program(long[] load, int @Nullable [] virtualRouterIds, Collection<IpAddress> blockedSenders) {
        LongStream.Builder program = LongStream.builder();
        blockedSenders.forEach(sender -> drop(sender, program));
        if (virtualRouterIds == null) {
            return program.add(Bpf.PASS).build().toArray();
        }
        LongStream.of(load).forEach(program);
        for (int vrid : virtualRouterIds) {
            program.add(Bpf.instruction(Bpf.JUMP_IF_EQUAL, 0, 1, vrid)).add(Bpf.PASS);
        }
        return program.add(Bpf.DROP).build().toArray();
    }

    private static void drop(IpAddress sender, LongStream.Builder program) {
        boolean ipv4 = sender.family() == IpFamily.IPV4;
        int offset = Bpf.NETWORK_HEADER + (ipv4 ? IPV4_SOURCE : IPV6_SOURCE);
        int[] words = ipv4
                ? new int[] {(int) sender.low()}
                : new int[] {
                    (int) (sender.high() >>> 32), (int) sender.high(), (int) (sender.low() >>> 32), (int) sender.low()
                };
        for (int i = 0; i < words.length; i++) {
            // At the first word that differs, jump past the DROP.
            int rest = 2 * (words.length - 1 - i) + 1;
            program.add(Bpf.load(Bpf.LOAD_WORD, offset + Integer.BYTES * i))
                    .add(Bpf.instruction(Bpf.JUMP_IF_EQUAL, 0, rest, words[i]));
        }
        program.add(Bpf.DROP);
    }
}
