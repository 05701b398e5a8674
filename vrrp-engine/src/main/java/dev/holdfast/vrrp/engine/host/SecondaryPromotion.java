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
 * Sets {@code promote_secondaries} on the interfaces of virtual IPv4 addresses. Without it the kernel removes all other
 * addresses of a subnet together with the first one, so a virtual address that came first would take the host's own with it:
 * when this process releases it, and when the kernel does so after this process was killed. What was set already is the host's
 * own and stays.
 */
public final class SecondaryPromotion {
    private final NetlinkClient requests;
    private final Map<Integer, Set<VipKeeper>> instancesByLink = new HashMap<>();
    private final Set<Integer> setHere = new HashSet<>();

    /** Changes the setting through the given client. */
    public SecondaryPromotion(NetlinkClient requests) {
        this.requests = requests;
    }

    /**
     * An instance may have addresses on a link. Asked often, so the kernel is asked only once for each link.
     *
     * @return what went wrong, as text
     */
    Optional<String> keep(VipKeeper instance, Link link) {
        Set<VipKeeper> instances = instancesByLink.get(link.index());
        if (instances == null) {
            if (Ipv4Conf.PROMOTE_SECONDARIES.read(link.name()) == 0) {
                int result = set(link.index(), 1);
                if (result < 0) {
                    return Optional.of("promote_secondaries of " + link.name() + " could not be set: "
                            + requests.describe(result));
                }
                setHere.add(link.index());
            }
            instances = new HashSet<>();
            instancesByLink.put(link.index(), instances);
        }
        instances.add(instance);
        return Optional.empty();
    }

    /** The instance is gone; the last one puts back what was there before. */
    void leave(VipKeeper instance) {
        instancesByLink.entrySet().removeIf(entry -> {
            boolean last = entry.getValue().remove(instance) && entry.getValue().isEmpty();
            if (last && setHere.remove(entry.getKey())) {
                // Where it fails, the interface is gone, and its setting with it.
                set(entry.getKey(), 0);
            }
            return last;
        });
    }

    private int set(int ifindex, int value) {
        int result = requests.setIpv4(ifindex, Map.of(Ipv4Conf.PROMOTE_SECONDARIES, value));
        return Errno.ENODEV.is(result) ? 0 : result;
    }
}
