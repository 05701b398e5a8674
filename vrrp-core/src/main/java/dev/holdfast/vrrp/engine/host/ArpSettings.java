package dev.holdfast.vrrp.engine.host;

import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.netlink.Ipv4Conf;
import dev.holdfast.vrrp.engine.netlink.NetlinkClient;
import java.util.HashMap;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Changes arp_ignore and arp_announce on the parent interface of a virtual MAC, and restores them when its last virtual
 * MAC is removed. By default, Linux answers ARP requests for all of the host's addresses on every interface, so
 * neighbors would learn the parent's MAC address for a VIP on the macvlan.
 */
public final class ArpSettings {
    private static final Logger LOG = LoggerFactory.getLogger(ArpSettings.class);

    /** The value of arp_ignore with which an interface answers only for the addresses that are configured on it. */
    static final int REPLY_ONLY_FOR_OWN_ADDRESSES = 1;

    /** The value of arp_announce with which ARP requests prefer a sender address of the outgoing interface. */
    private static final int USE_BEST_LOCAL_SOURCE = 2;

    /**
     * The two settings of one interface.
     *
     * @param ignore arp_ignore
     * @param announce arp_announce
     */
    record Values(int ignore, int announce) {
        /** Returns the settings raised to the required minimum. Stricter values are kept. */
        private Values restricted() {
            return new Values(
                    ignore == 0 ? REPLY_ONLY_FOR_OWN_ADDRESSES : ignore, Math.max(announce, USE_BEST_LOCAL_SOURCE));
        }

        private Map<Ipv4Conf, Integer> settings() {
            return Map.of(Ipv4Conf.ARP_IGNORE, ignore, Ipv4Conf.ARP_ANNOUNCE, announce);
        }
    }

    private static final class Entry {
        private final Values original;
        private int users;

        Entry(Values original) {
            this.original = original;
        }
    }

    private final NetlinkClient netlink;
    private final Map<Integer, Entry> byInterface = new HashMap<>();

    /** Changes settings through the given client. */
    public ArpSettings(NetlinkClient netlink) {
        this.netlink = netlink;
    }

    /** Records the settings that an interface had before an earlier agent changed them. */
    void inherit(int ifindex, Values original) {
        byInterface.putIfAbsent(ifindex, new Entry(original));
    }

    /** Returns the settings that an interface had before Holdfast changed them. */
    Values original(int ifindex, String interfaceName) {
        Entry entry = byInterface.get(ifindex);
        return entry != null
                ? entry.original
                : new Values(Ipv4Conf.ARP_IGNORE.read(interfaceName), Ipv4Conf.ARP_ANNOUNCE.read(interfaceName));
    }

    /** Registers a virtual MAC on an interface, and changes the settings if it is the first. */
    void acquire(int ifindex, String interfaceName) {
        Values original = original(ifindex, interfaceName);
        Entry entry = byInterface.computeIfAbsent(ifindex, _ -> new Entry(original));
        entry.users++;
        if (entry.users == 1 && !original.equals(original.restricted())) {
            set(ifindex, original.restricted());
        }
    }

    /** Unregisters a virtual MAC, and restores the original settings if it was the last. */
    void release(int ifindex) {
        Entry entry = byInterface.get(ifindex);
        if (entry != null) {
            entry.users--;
            restoreUnused();
        }
    }

    /** Restores the settings of interfaces without a virtual MAC. */
    void restoreUnused() {
        byInterface.entrySet().removeIf(indexAndEntry -> {
            Entry entry = indexAndEntry.getValue();
            if (entry.users > 0) {
                return false;
            }
            if (!entry.original.equals(entry.original.restricted())) {
                set(indexAndEntry.getKey(), entry.original);
            }
            return true;
        });
    }

    private void set(int ifindex, Values values) {
        int result = netlink.setIpv4(ifindex, values.settings());
        if (result < 0 && !Errno.ENODEV.is(result)) {
            LOG.warn("Interface {}: cannot set {}: {}", ifindex, values, netlink.describe(result));
        }
    }
}
