package dev.holdfast.vrrp.engine.raw;

import java.nio.ByteBuffer;

/**
 * A received packet, which is only valid until the next one is read. Addresses are returned as two 64-bit halves, so
 * that a packet flood allocates no memory.
 */
public interface ReceivedDatagram {
    /** Returns the index of the interface on which the packet arrived. */
    int ifindex();

    long sourceHigh();

    long sourceLow();

    long destinationHigh();

    long destinationLow();

    /** Returns the TTL or hop limit with which the packet arrived. */
    int hopLimit();

    /** Returns the VRRP message, between the buffer's position and its limit. */
    ByteBuffer datagram();
}
