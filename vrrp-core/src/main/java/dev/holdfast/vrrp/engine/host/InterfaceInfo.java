package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.spec.VipAddress;
import java.util.List;

/**
 * A network interface of this host.
 *
 * @param index the kernel's interface index
 * @param up whether the interface is administratively up
 * @param addresses all addresses on the interface, including VIPs
 */
public record InterfaceInfo(int index, String name, boolean up, boolean carrier, List<VipAddress> addresses) {
    public InterfaceInfo {
        addresses = List.copyOf(addresses);
    }
}
