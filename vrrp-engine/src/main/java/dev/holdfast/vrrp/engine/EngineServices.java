package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.advertisement.AdvertisementServices;
import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.host.AddressInstaller;
import dev.holdfast.vrrp.engine.host.ArpSettings;
import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.host.SecondaryPromotion;
import dev.holdfast.vrrp.engine.loop.DescriptorWatcher;
import dev.holdfast.vrrp.engine.loop.Timers;
import dev.holdfast.vrrp.engine.neighbors.AnnounceRateLimiter;
import dev.holdfast.vrrp.engine.neighbors.NeighborSendSocket;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.status.SafeListener;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.function.BiPredicate;

/**
 * The services that all instances share. Use them only on the event loop.
 *
 * @param libc system calls
 * @param timers creates timers on the event loop
 * @param watches watches descriptors for input
 * @param network the current links and addresses
 * @param addressInstaller changes addresses
 * @param promotion sets promote_secondaries
 * @param neighborSocket announces addresses and asks for other holders
 * @param rateLimiter limits the rate of announcements
 * @param netlink reads and changes links
 * @param arpSettings changes the ARP settings of the parent interfaces of virtual MACs
 * @param listener the rest of the agent
 * @param isVirtual whether an address on the named interface is virtual, and so not usable as a source address
 */
record EngineServices(
        Libc libc,
        Timers timers,
        DescriptorWatcher watches,
        HostNetwork network,
        AddressInstaller addressInstaller,
        SecondaryPromotion promotion,
        NeighborSendSocket neighborSocket,
        AnnounceRateLimiter rateLimiter,
        NetlinkClient netlink,
        ArpSettings arpSettings,
        SafeListener listener,
        BiPredicate<String, IpAddress> isVirtual)
        implements AdvertisementServices {}
