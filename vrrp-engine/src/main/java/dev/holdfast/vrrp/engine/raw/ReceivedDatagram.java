package dev.holdfast.vrrp.engine.raw;

import java.nio.ByteBuffer;

/** A datagram that has just arrived; valid until the next one. An address is two numbers, so that reading allocates nothing. */
public interface ReceivedDatagram {
    /** The interface that it arrived on. */
    int ifindex();

    /** The upper half of the sender's address. */
    long sourceHigh();

    /** Its lower half. */
    long sourceLow();

    /** The upper half of the address that it was sent to. */
    long destinationHigh();

    /** Its lower half. */
    long destinationLow();

    /** The TTL or hop limit that it arrived with. */
    int hopLimit();

    /** The VRRP message. */
    ByteBuffer datagram();
}
