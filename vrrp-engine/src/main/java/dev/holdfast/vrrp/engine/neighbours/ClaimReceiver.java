package dev.holdfast.vrrp.engine.neighbours;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.wire.AddressClaim;
import java.util.List;

/** An instance, as a {@link AddressClaimDispatcher} sees it. */
public interface ClaimReceiver {
    /** The current configuration. */
    InstanceSpec spec();

    /** Its virtual addresses, including the excluded ones. */
    List<VipAddress> addresses();

    /** Handles another host's claim to an address, by ARP or neighbour discovery. */
    void claimed(AddressClaim claim);
}
