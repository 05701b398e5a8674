package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.ffi.Libc;
import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.loop.DescriptorWatcher;
import dev.holdfast.vrrp.engine.loop.Timers;
import dev.holdfast.vrrp.engine.status.SafeListener;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.function.BiPredicate;

/** The shared services for announcements and conflict detection. Use them only on the event loop. */
public interface NeighborServices {
    /** Makes system calls. */
    Libc libc();

    /** Creates timers on the event loop. */
    Timers timers();

    /** Watches descriptors for input. */
    DescriptorWatcher watches();

    /** Returns the cache of links and addresses. */
    HostNetwork network();

    /** Sends announcements and probes. */
    NeighborSendSocket neighborSocket();

    /** Limits the rate of announcements. */
    AnnounceRateLimiter rateLimiter();

    /** Receives the engine's events. */
    SafeListener listener();

    /** Tests whether an address on the named interface is virtual. */
    BiPredicate<String, IpAddress> isVirtual();
}
