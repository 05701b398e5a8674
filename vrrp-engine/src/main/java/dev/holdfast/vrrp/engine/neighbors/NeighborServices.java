package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.loop.DeadlineQueue;
import dev.holdfast.vrrp.engine.loop.DescriptorWatcher;
import dev.holdfast.vrrp.engine.neighbors.AddressClaimSocket.AddressClaimSocketFactory;
import dev.holdfast.vrrp.engine.status.SafeListener;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.function.BiPredicate;

/** The shared services for announcements and conflict detection. Use them only on the event loop. */
public interface NeighborServices {
    /** The deadline queue. */
    DeadlineQueue deadlines();

    /** Watches descriptors for input. */
    DescriptorWatcher watches();

    /** Opens listening sockets. */
    AddressClaimSocketFactory sockets();

    /** The current links and addresses. */
    HostNetwork network();

    /** Sends announcements and probes. */
    NeighborSendSocket arp();

    /** Limits the rate of announcements. */
    AnnounceRateLimiter pacer();

    /** Receives the engine's events. */
    SafeListener listener();

    /** Tests whether an address on the named interface is virtual. */
    BiPredicate<String, IpAddress> isVirtual();
}
