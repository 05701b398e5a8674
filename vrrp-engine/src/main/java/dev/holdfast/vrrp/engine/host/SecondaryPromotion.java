package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.netlink.Ipv4Conf;
import dev.holdfast.vrrp.engine.netlink.Link;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Enables {@code promote_secondaries} on the interfaces of IPv4 VIPs. Without it, the kernel removes all addresses of a
 * subnet along with the primary one, so releasing a VIP that is primary would also remove the host's own address.
 */
public final class SecondaryPromotion {
    private final NetlinkClient netlink;
    private final Map<Integer, Set<VipKeeper>> instancesByLink = new HashMap<>();
    private final Set<Integer> changedLinks = new HashSet<>();

    /** Changes the setting through the given client. */
    public SecondaryPromotion(NetlinkClient netlink) {
        this.netlink = netlink;
    }

    /**
     * Enables the setting on an interface that an instance uses. Repeated calls for the same interface are cheap.
     *
     * @return an error message if the setting could not be changed
     */
    Optional<String> acquire(VipKeeper instance, Link link) {
        Set<VipKeeper> instances = instancesByLink.get(link.index());
        if (instances == null) {
            if (Ipv4Conf.PROMOTE_SECONDARIES.read(link.name()) == 0) {
                int result = set(link.index(), 1);
                if (result < 0) {
                    return Optional.of(
                            "cannot set promote_secondaries on " + link.name() + ": " + netlink.describe(result));
                }
                changedLinks.add(link.index());
            }
            instances = new HashSet<>();
            instancesByLink.put(link.index(), instances);
        }
        instances.add(instance);
        return Optional.empty();
    }

    /** Unregisters an instance, and restores the setting on the interfaces that no other instance uses. */
    void release(VipKeeper instance) {
        instancesByLink.entrySet().removeIf(entry -> {
            boolean last = entry.getValue().remove(instance) && entry.getValue().isEmpty();
            if (last && changedLinks.remove(entry.getKey())) {
                // This fails only if the interface is gone.
                set(entry.getKey(), 0);
            }
            return last;
        });
    }

    private int set(int ifindex, int value) {
        int result = netlink.setIpv4(ifindex, Map.of(Ipv4Conf.PROMOTE_SECONDARIES, value));
        return Errno.ENODEV.is(result) ? 0 : result;
    }
}
