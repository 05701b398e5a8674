package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.loop.DescriptorWatcher;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.loop.FloodLimiter;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.AddressClaim;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Listens on one interface for other hosts that claim the instances' addresses. Reopens its sockets when the link
 * changes.
 */
public final class AddressClaimDispatcher {
    private final NeighborServices services;
    private final String interfaceName;
    private final List<ClaimReceiver> instances = new ArrayList<>();
    private final List<FamilyListener> listeners;
    private boolean filtersOutdated;
    private @Nullable String lastError;
    private int ifindex;

    /** The listener for one address family. */
    private final class FamilyListener {
        private final IpFamily family;
        private @Nullable AddressClaimSocket socket;
        private DescriptorWatcher.@Nullable Watch watch;
        private final FloodLimiter floodLimiter;

        FamilyListener(IpFamily family) {
            this.family = family;
            // During a flood, a filter without addresses makes the kernel drop every packet.
            this.floodLimiter =
                    new FloodLimiter(services.timers(), () -> listenFor(List.of()), () -> listenFor(addresses()));
        }

        private List<IpAddress> addresses() {
            return instances.stream()
                    .flatMap(instance -> instance.addresses().stream()
                            .filter(vip -> instance.spec().conflictDeviceOf(vip).equals(interfaceName)))
                    .map(VipAddress::address)
                    .filter(address -> address.family() == family)
                    .toList();
        }

        /** Updates the socket's filter. If that fails, the old filter remains until the next retry. */
        private void listenFor(List<IpAddress> addresses) {
            AddressClaimSocket open = socket;
            if (open != null) {
                try {
                    open.listenFor(addresses);
                } catch (SystemCallException e) {
                    filtersOutdated = true;
                }
            }
        }

        /** Opens the socket once there is an address to watch, and updates its filter. */
        void listen() {
            List<IpAddress> addresses = addresses();
            AddressClaimSocket open = socket;
            if (open == null && !addresses.isEmpty()) {
                open = AddressClaimSocket.open(services.libc(), family, ifindex);
                socket = open;
                watch = services.watches().watch(open.fd(), this::drain);
            }
            if (open != null) {
                open.listenFor(addresses);
            }
        }

        private void drain() {
            AddressClaimSocket open = socket;
            if (open != null) {
                long now = EngineLoop.now();
                open.drain(claim -> {
                    floodLimiter.countPacket(now);
                    instances.forEach(instance -> instance.claimed(claim));
                });
            }
        }

        void close() {
            if (watch != null) {
                watch.end();
                watch = null;
            }
            if (socket != null) {
                socket.close();
                socket = null;
            }
        }
    }

    /** Creates a dispatcher that has no sockets until {@link #updateLink} is called. */
    public AddressClaimDispatcher(NeighborServices services, String interfaceName) {
        this.services = services;
        this.interfaceName = interfaceName;
        this.listeners = List.of(new FamilyListener(IpFamily.IPV4), new FamilyListener(IpFamily.IPV6));
    }

    /** Adds an instance whose addresses are watched. */
    public void attach(ClaimReceiver instance) {
        instances.add(instance);
        filtersOutdated = true;
    }

    /** Removes an instance. */
    public void detach(ClaimReceiver instance) {
        instances.remove(instance);
        filtersOutdated = true;
    }

    /** Notes that the addresses of an instance changed. */
    public void addressesChanged() {
        filtersOutdated = true;
    }

    /**
     * Opens or closes the sockets to match the link, and updates their filters. A failure is reported, but does not
     * stop VRRP.
     */
    public void updateLink(@Nullable Link link) {
        int index = link == null ? 0 : link.index();
        if (index != ifindex) {
            close();
            ifindex = index;
            filtersOutdated = true;
            lastError = null;
        }
        if (ifindex == 0 || !filtersOutdated) {
            return;
        }
        try {
            listeners.forEach(FamilyListener::listen);
            filtersOutdated = false;
            lastError = null;
        } catch (SystemCallException e) {
            // Retry, but report only once.
            if (!Objects.equals(lastError, e.getMessage())) {
                lastError = e.getMessage();
                String message = "cannot check for VIP conflicts: " + lastError;
                instances.forEach(
                        instance -> services.listener().error(instance.spec().name(), message));
            }
        }
    }

    /** Returns whether the last {@link #updateLink} succeeded. */
    public boolean isComplete() {
        return lastError == null;
    }

    /** Closes the sockets. */
    public void close() {
        listeners.forEach(FamilyListener::close);
    }

    /** An instance, as the dispatcher sees it. */
    public interface ClaimReceiver {
        /** Returns the current configuration. */
        InstanceSpec spec();

        /** Returns the instance's VIPs, including the excluded ones. */
        List<VipAddress> addresses();

        /** Handles another host's claim to an address, by ARP or neighbor discovery. */
        void claimed(AddressClaim claim);
    }
}
