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
 * The services that all instances share, which {@link AdvertisementServices} and its parent interfaces document. Use
 * them only on the event loop.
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
