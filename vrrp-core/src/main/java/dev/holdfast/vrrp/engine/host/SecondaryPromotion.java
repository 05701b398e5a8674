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
    private final Set<Integer> linksToRestore = new HashSet<>();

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
                int result = setPromotion(link.index(), /* enabled= */ true);
                if (result < 0) {
                    return Optional.of(
                            "cannot set promote_secondaries on " + link.name() + ": " + netlink.describe(result));
                }
                linksToRestore.add(link.index());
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
            boolean wasLastUser =
                    entry.getValue().remove(instance) && entry.getValue().isEmpty();
            if (wasLastUser && linksToRestore.remove(entry.getKey())) {
                // This fails only if the interface is gone.
                setPromotion(entry.getKey(), /* enabled= */ false);
            }
            return wasLastUser;
        });
    }

    /** Returns 0 or -errno. An interface that no longer exists counts as success. */
    private int setPromotion(int ifindex, boolean enabled) {
        int result = netlink.setIpv4(ifindex, Map.of(Ipv4Conf.PROMOTE_SECONDARIES, enabled ? 1 : 0));
        return Errno.ENODEV.is(result) ? 0 : result;
    }
}
