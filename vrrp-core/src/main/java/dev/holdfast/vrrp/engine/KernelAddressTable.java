package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.host.AddressInstaller;
import dev.holdfast.vrrp.engine.host.HostNetwork;
import dev.holdfast.vrrp.engine.host.RenewalThread;
import dev.holdfast.vrrp.engine.loop.EngineLoop;
import dev.holdfast.vrrp.engine.netlink.AddressRequest;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import dev.holdfast.vrrp.engine.netlink.NetlinkMessage;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.Optional;
import java.util.function.IntConsumer;

/**
 * Changes the kernel's IP addresses through netlink. Call it only from the event loop.
 *
 * <p>Additions and removals run on the loop, whereas renewals run on the {@link RenewalThread}. Because a renewal also
 * adds a missing address, a removal must wait for the queued renewals.
 */
final class KernelAddressTable implements AddressInstaller.AddressTable {
    private final EngineLoop loop;
    private final NetlinkClient netlink;
    private final RenewalThread renewals;
    private final HostNetwork network;

    KernelAddressTable(EngineLoop loop, NetlinkClient netlink, RenewalThread renewals, HostNetwork network) {
        this.loop = loop;
        this.netlink = netlink;
        this.renewals = renewals;
        this.network = network;
    }

    @Override
    public int add(AddressRequest address) {
        int result = netlink.addAddress(address);
        if (Errno.EEXIST.is(result)) {
            // A renewal may have restored the address without an event. Only a new dump shows who added it.
            netlink.addresses(entry -> network.accept(new NetlinkMessage.NewAddress(entry)));
        }
        return result;
    }

    /** Queues a renewal. Only if it fails, {@code onFailure} later receives -errno on the event loop. */
    @Override
    public void renew(AddressRequest address, IntConsumer onFailure) {
        renewals.renew(address, result -> {
            // This is the renewal thread. It must not wait for the loop, which may be waiting for it in remove().
            if (result < 0) {
                var _ = loop.call(() -> {
                    onFailure.accept(result);
                    return null;
                });
            }
        });
    }

    @Override
    public int remove(int ifindex, IpAddress address, int prefixLength) {
        renewals.await();
        return netlink.removeAddress(ifindex, address, prefixLength);
    }

    @Override
    public Optional<NetlinkMessage.Route> route(int ifindex, IpAddress destination) {
        return netlink.route(ifindex, destination);
    }
}
