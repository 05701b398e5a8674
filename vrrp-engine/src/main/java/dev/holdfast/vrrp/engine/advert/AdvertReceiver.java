package dev.holdfast.vrrp.engine.advert;

import dev.holdfast.vrrp.engine.neighbours.ClaimReceiver;
import dev.holdfast.vrrp.engine.raw.RawSocket;
import dev.holdfast.vrrp.engine.raw.ReceivedDatagram;
import dev.holdfast.vrrp.wire.RejectReason;
import org.jspecify.annotations.Nullable;

/** An instance, as an {@link AdvertDispatcher} sees it. */
public interface AdvertReceiver extends ClaimReceiver {
    /** Handles a datagram with its virtual router id; returns why it was refused, or null. Must not allocate. */
    @Nullable
    RejectReason received(long at, long arrived, ReceivedDatagram from);

    /** Whether the datagram is for this instance, when several share a virtual router id. */
    boolean isMeant(RawSocket by);

    /** Whether the flood filter must let this sender pass. */
    boolean mustHear(long sourceHigh, long sourceLow);
}
