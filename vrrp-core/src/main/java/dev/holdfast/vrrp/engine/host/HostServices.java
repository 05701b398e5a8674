package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;

/** The shared services that read and change this host's network. Use them only on the event loop. */
public interface HostServices {
    /** Makes system calls. */
    Libc libc();

    /** Returns the cache of links and addresses. */
    HostNetwork network();

    /** Changes addresses. */
    AddressInstaller addressInstaller();

    /** Sets promote_secondaries. */
    SecondaryPromotion promotion();

    /** Reads and changes links. */
    NetlinkClient netlink();

    /** Changes the ARP settings of the parent interfaces of virtual MACs. */
    ArpSettings arpSettings();
}
