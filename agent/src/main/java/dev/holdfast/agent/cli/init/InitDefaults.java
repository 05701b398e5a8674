package dev.holdfast.agent.cli.init;

import dev.holdfast.agent.cluster.survey.HostSurvey;
import dev.holdfast.config.loader.ValueType;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Parses the user's input to {@code holdfast init}, and derives the missing values (interface, prefix length, router
 * ID, priorities) from a {@link HostSurvey} and the observed VRRP advertisements. It performs no I/O.
 */
public final class InitDefaults {
    private static final int DEFAULT_VRID = 51;
    private static final int FIRST_NODE_PRIORITY = 100;
    private static final int PRIORITY_STEP = 10;
    /** Priority 255 is reserved for the owner of an address. */
    private static final int MAX_PRIORITY = 254;

    private InitDefaults() {}

    /**
     * Returns the interface whose subnet contains the address. Falls back to the interface of the default route, and
     * then to the only usable interface.
     */
    public static Optional<InterfaceInfo> findInterface(IpAddress vip, HostSurvey host) {
        List<InterfaceInfo> usable = usableInterfaces(host);
        for (InterfaceInfo nic : usable) {
            if (nic.addresses().stream().anyMatch(own -> own.networkContains(vip))) {
                return Optional.of(nic);
            }
        }
        for (InterfaceInfo nic : usable) {
            if (host.defaultRoute().isPresent()
                    && nic.name().equals(host.defaultRoute().get().interfaceName())) {
                return Optional.of(nic);
            }
        }
        return usable.size() == 1 ? Optional.of(usable.getFirst()) : Optional.empty();
    }

    private static List<InterfaceInfo> usableInterfaces(HostSurvey host) {
        return host.interfaces().stream()
                .filter(nic ->
                        nic.up() && !nic.name().equals("lo") && !nic.addresses().isEmpty())
                .toList();
    }

    /**
     * Parses a VIP. A missing prefix length is taken from the host's own address in the same subnet.
     *
     * @param text {@code ADDRESS} or {@code ADDRESS/PREFIX}
     * @throws IllegalArgumentException if the text is invalid, is not a host address, or needs a prefix; the message
     *     is for the user
     */
    public static VipAddress parseVip(String text, HostSurvey host) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("--vip ADDRESS[/PREFIX] is required");
        }
        VipAddress parsed = VipAddress.parse(text);
        IpAddress address = parsed.address();
        if (address.isMulticast()) {
            throw new IllegalArgumentException(address + " is a multicast address, which cannot be used as a VIP");
        }
        parsed.whyReserved(usableInterfaces(host).stream()
                        .flatMap(nic -> nic.addresses().stream())
                        .toList())
                .ifPresent(why -> {
                    throw new IllegalArgumentException(why);
                });
        if (text.indexOf('/') >= 0) {
            return parsed;
        }
        return withLocalPrefix(address, host)
                .orElseThrow(() -> new IllegalArgumentException(address + " is not in any of this host's networks ("
                        + describeNetworks(address.family(), host) + "). Choose an unused address in one of them."
                        + " If you do need a VIP in a different subnet, specify its prefix length"));
    }

    private static String describeNetworks(IpFamily family, HostSurvey host) {
        List<String> networks = usableInterfaces(host).stream()
                .flatMap(nic -> nic.addresses().stream()
                        .filter(own -> own.address().family() == family)
                        .map(own -> own.address() + "/" + own.prefixLength() + " on " + nic.name()))
                .toList();
        return networks.isEmpty() ? "it has none in that address family" : String.join(", ", networks);
    }

    private static Optional<VipAddress> withLocalPrefix(IpAddress address, HostSurvey host) {
        return usableInterfaces(host).stream()
                .flatMap(nic -> nic.addresses().stream())
                .filter(own -> own.networkContains(address))
                .findFirst()
                .map(own -> new VipAddress(address, own.prefixLength()));
    }

    /**
     * Returns {@code vip}, followed by the other addresses that the MASTER advertises. A joining host needs them
     * all, or they would disappear when it takes over.
     */
    public static List<VipAddress> allVirtualAddresses(
            VipAddress vip, Optional<ObservedAdvertisement> master, HostSurvey host) {
        Stream<VipAddress> others = master.stream()
                .flatMap(router -> router.addresses().stream())
                .filter(address -> !address.equals(vip.address()))
                .sorted()
                .map(address -> withLocalPrefix(address, host).orElseGet(() -> VipAddress.parse(address.toString())));
        return Stream.concat(Stream.of(vip), others).toList();
    }

    /**
     * Returns a priority below that of an existing MASTER. BACKUP routers send no advertisements, so their priorities
     * are unknown. Subtracting the last digit of this host's address makes a collision less likely.
     */
    public static int priorityBelow(ObservedAdvertisement master, InterfaceInfo nic) {
        int lastDigit = nic.addresses().stream()
                .map(VipAddress::address)
                .filter(own -> own.family() == master.source().family())
                .findFirst()
                .map(own -> (int) (own.low() & 0xff) % PRIORITY_STEP)
                .orElse(0);
        return Math.max(1, master.priority() - PRIORITY_STEP - lastDigit);
    }

    /** Returns a virtual router ID that all hosts can derive independently: the last byte of the VIP. */
    public static int routerIdOf(IpAddress vip) {
        return Math.max(1, (int) (vip.low() & 0xff));
    }

    /**
     * Derives a priority from this host's IP address, so that hosts get distinct priorities without coordination. Any
     * 253 consecutive addresses map to different priorities. Adjacent addresses are at least {@link #PRIORITY_STEP}
     * apart, so that the failover timers of their hosts do not expire at the same moment.
     */
    public static int priorityOf(IpAddress own) {
        // Each address is 10 priorities below the previous one, wrapping around within the 253 values from 254 down to
        // 2. Because 10 and 253 have no common factor, every value is used before any repeats.
        return MAX_PRIORITY - Math.floorMod(own.low(), MAX_PRIORITY - 1) * PRIORITY_STEP % (MAX_PRIORITY - 1);
    }

    /** Returns the first virtual router ID from 51 on, wrapping around, that none of the advertisements uses. */
    public static int findUnusedRouterId(Collection<ObservedAdvertisement> advertisements) {
        Set<Integer> used = advertisements.stream()
                .map(ObservedAdvertisement::virtualRouterId)
                .collect(Collectors.toSet());
        return RouterId.firstUnused(DEFAULT_VRID, used).orElse(DEFAULT_VRID);
    }

    /**
     * Assigns a distinct priority to each node. A node without an explicit priority ranks below its predecessor.
     *
     * @param nodes each {@code NAME} or {@code NAME=PRIORITY}, highest priority first
     * @throws IllegalArgumentException if a name or a priority is given twice, or a priority is not in 1..254; the
     *     message is for the user
     */
    public static Map<String, Integer> assignPriorities(List<String> nodes) {
        Map<String, Integer> priorities = new LinkedHashMap<>();
        // With many nodes, the step shrinks and the first priority rises, so that all priorities stay positive.
        int step = Math.clamp(FIRST_NODE_PRIORITY / Math.max(1, nodes.size()), 1, PRIORITY_STEP);
        int nextPriority = Math.max(FIRST_NODE_PRIORITY, nodes.size());
        for (String node : nodes) {
            int separator = node.indexOf('=');
            String name = (separator < 0 ? node : node.substring(0, separator)).strip();
            int priority = separator < 0
                    ? nextPriority
                    : parsePriority(node.substring(separator + 1).strip());
            if (name.isEmpty()) {
                throw new IllegalArgumentException("\"" + node + "\" is not NAME or NAME=PRIORITY");
            }
            var _ = ValueType.NODE.parse("host name", name);
            if (priorities.containsKey(name)) {
                throw new IllegalArgumentException(name + " is listed twice, but each host needs a unique name. To"
                        + " rename a host, run: sudo hostnamectl set-hostname NAME");
            }
            if (priority < 1) {
                throw new IllegalArgumentException(
                        "no priority is left for " + name + "; assign one from 1 to 254, as in " + name + "=1");
            }
            if (priorities.containsValue(priority)) {
                throw new IllegalArgumentException("two hosts would have the same priority, " + priority);
            }
            priorities.put(name, priority);
            nextPriority = priority - step;
        }
        return priorities;
    }

    /** Parses a priority from 1 to 254, or throws an {@link IllegalArgumentException} with a message for the user. */
    public static int parsePriority(String text) {
        return ValueType.integer(1, MAX_PRIORITY).parse("priority", text);
    }
}
