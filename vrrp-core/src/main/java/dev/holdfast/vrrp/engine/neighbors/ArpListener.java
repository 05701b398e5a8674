package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.ffi.Bpf;
import dev.holdfast.vrrp.engine.ffi.Layouts;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.ffi.Linux;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.AddressClaim;
import dev.holdfast.vrrp.wire.ArpFrame;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;

/** Receives the ARP frames in which another host claims one of the watched IPv4 addresses. */
public final class ArpListener extends AddressClaimSocket {
    private static final byte[] ANY_MAC = new byte[6];
    private static final int RECEIVE_BYTES = 128;

    /** The offset of the sender's IPv4 address, from the start of the Ethernet frame. */
    private static final int SENDER_OFFSET = 28;

    /** The filter begins with a load and ends with a drop. */
    private static final int FIXED_INSTRUCTIONS = 2;

    private static final int INSTRUCTIONS_PER_ADDRESS = 2;
    private static final int MAX_ADDRESSES = (Bpf.MAX_INSTRUCTIONS - FIXED_INSTRUCTIONS) / INSTRUCTIONS_PER_ADDRESS;

    /** @throws SystemCallException if a system call fails, in which case nothing is left open */
    public ArpListener(Libc libc, int ifindex) {
        // With protocol 0, the socket receives nothing until it is bound, which happens after the filter is attached.
        super(libc, Linux.AF_PACKET, /* protocol= */ 0, RECEIVE_BYTES);
        try {
            SystemCallException.check("cannot open a packet socket for ARP", fd);
            listenFor(List.of());
            MemorySegment address = Layouts.sockaddrLl(arena, Linux.ETH_P_ARP, ifindex, ANY_MAC);
            SystemCallException.check("cannot bind the packet socket for ARP", libc.bind(fd, address));
        } catch (SystemCallException e) {
            close();
            throw e;
        }
    }

    @Override
    public void listenFor(Collection<IpAddress> addresses) {
        int[] senders =
                addresses.stream().mapToInt(address -> (int) address.low()).toArray();
        SystemCallException.check(
                "cannot attach a filter to the packet socket for ARP", Bpf.attach(libc, fd, filter(senders)));
    }

    /**
     * Builds a BPF program that accepts ARP frames from these IPv4 senders. If there are too many for one program, it
     * accepts every frame, which is harmless because the receiver checks the address again.
     */
    static long[] filter(int[] senders) {
        if (senders.length > MAX_ADDRESSES) {
            return new long[] {Bpf.PASS};
        }
        return Bpf.passOnly(LongStream.builder().add(Bpf.load(Bpf.LOAD_WORD, SENDER_OFFSET)), senders);
    }

    @Override
    Optional<AddressClaim> parse(ByteBuffer frame) {
        return ArpFrame.parse(frame).map(message -> new AddressClaim(message.senderIp(), message.senderMac()));
    }
}
