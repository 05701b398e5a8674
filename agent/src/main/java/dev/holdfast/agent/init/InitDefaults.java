package dev.holdfast.agent.init;

import dev.holdfast.vrrp.engine.advert.ObservedAdvert;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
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

/** The default answers of {@code holdfast init}. Pure. */
public final class InitDefaults {
    private static final int DEFAULT_VRID = 51;
    private static final int MAX_VRID = 255;
    private static final int FIRST_NODE_PRIORITY = 100;
    private static final int STEP = 10;
    /** Priority 255 is reserved for the owner of an address. */
    private static final int MAX_PRIORITY = 254;

    private InitDefaults() {}

    /** The interface whose network has the address; otherwise that of the default route, or the only one that is up. */
    public static Optional<InterfaceInfo> card(IpAddress vip, HostSurvey host) {
        List<InterfaceInfo> usable = usable(host);
        return usable.stream()
                .filter(card -> card.addresses().stream().anyMatch(own -> own.networkContains(vip)))
                .findFirst()
                .or(() -> host.route()
                        .flatMap(route -> usable.stream()
                                .filter(card -> card.name().equals(route.interfaceName()))
                                .findFirst()))
                .or(() -> usable.size() == 1 ? Optional.of(usable.getFirst()) : Optional.empty());
    }

    private static List<InterfaceInfo> usable(HostSurvey host) {
        return host.cards().stream()
                .filter(card -> card.up()
                        && !card.name().equals("lo")
                        && !card.addresses().isEmpty())
                .toList();
    }

    /**
     * The virtual address with its prefix length: the one that is given, or that of the host's own address in the same
     * network.
     *
     * @param text {@code ADDRESS} or {@code ADDRESS/PREFIX}
     * @throws IllegalArgumentException if the text is invalid, is a multicast address, or needs a prefix; the message
     *     is for the user
     */
    public static VipAddress vip(String text, HostSurvey host) {
        if (text.isEmpty()) {
            throw new IllegalArgumentException("--vip ADDRESS[/PREFIX] is missing");
        }
        VipAddress parsed = VipAddress.parse(text);
        IpAddress address = parsed.address();
        if (address.isMulticast()) {
            throw new IllegalArgumentException(address + " is a multicast address");
        }
        if (text.indexOf('/') >= 0) {
            return parsed;
        }
        return inNetwork(address, host)
                .orElseThrow(() -> new IllegalArgumentException("this host has no address in the network of " + address
                        + "; write it with its prefix, as in " + address
                        + (address.family() == IpFamily.IPV4 ? "/24" : "/64")));
    }

    private static Optional<VipAddress> inNetwork(IpAddress address, HostSurvey host) {
        return usable(host).stream()
                .flatMap(card -> card.addresses().stream())
                .filter(own -> own.networkContains(address))
                .findFirst()
                .map(own -> new VipAddress(address, own.prefixLength()));
    }

    /** All addresses of the virtual router that a host joins: it must not lose one of them when it takes over. */
    public static List<VipAddress> addresses(VipAddress vip, Optional<ObservedAdvert> master, HostSurvey host) {
        Stream<VipAddress> others = master.stream()
                .flatMap(router -> router.addresses().stream())
                .filter(address -> !address.equals(vip.address()))
                .sorted()
                .map(address -> inNetwork(address, host).orElseGet(() -> VipAddress.parse(address.toString())));
        return Stream.concat(Stream.of(vip), others).toList();
    }

    /**
     * A priority for a host beside a keepalived: below the MASTER. BACKUPs are silent, so two hosts that join one after the
     * other may not know of each other; the last digit of their addresses tells them apart.
     */
    public static int priorityBelow(ObservedAdvert master, InterfaceInfo card) {
        int digit = card.addresses().stream()
                .map(VipAddress::address)
                .filter(own -> own.family() == master.source().family())
                .findFirst()
                .map(own -> (int) (own.low() & 0xff) % STEP)
                .orElse(0);
        return Math.max(1, master.priority() - STEP - digit);
    }

    /** A virtual router id that was not heard. */
    public static int virtualRouterId(Collection<ObservedAdvert> heard) {
        Set<Integer> used = heard.stream().map(ObservedAdvert::virtualRouterId).collect(Collectors.toSet());
        int candidate = DEFAULT_VRID;
        while (used.contains(candidate) && used.size() < MAX_VRID) {
            candidate = candidate % MAX_VRID + 1;
        }
        return candidate;
    }

    /**
     * A priority for each node, all different.
     *
     * @param nodes each {@code NAME} or {@code NAME=PRIORITY}, highest priority first
     * @throws IllegalArgumentException if a name or a priority is given twice, or a priority is not in 1..254; the
     *     message is for the user
     */
    public static Map<String, Integer> priorities(List<String> nodes) {
        Map<String, Integer> priorities = new LinkedHashMap<>();
        int step = Math.clamp(FIRST_NODE_PRIORITY / Math.max(1, nodes.size()), 1, STEP);
        int next = Math.max(FIRST_NODE_PRIORITY, nodes.size());
        for (String node : nodes) {
            int equals = node.indexOf('=');
            String name = (equals < 0 ? node : node.substring(0, equals)).strip();
            int priority =
                    equals < 0 ? next : priority(node.substring(equals + 1).strip());
            if (name.isEmpty()) {
                throw new IllegalArgumentException("\"" + node + "\" is not NAME or NAME=PRIORITY");
            }
            if (priorities.containsKey(name)) {
                throw new IllegalArgumentException(
                        name + " is named twice; each host needs its own name: sudo hostnamectl set-hostname NAME");
            }
            if (priority < 1) {
                throw new IllegalArgumentException(
                        "no priority is left for " + name + "; give it one of 1..254, as in " + name + "=1");
            }
            if (priorities.containsValue(priority)) {
                throw new IllegalArgumentException("two nodes would have the priority " + priority);
            }
            priorities.put(name, priority);
            next = priority - step;
        }
        return priorities;
    }

    private static int priority(String text) {
        int priority = text.matches("\\d{1,3}") ? Integer.parseInt(text) : 0;
        if (priority < 1 || priority > MAX_PRIORITY) {
            throw new IllegalArgumentException("\"" + text + "\" is not a priority of 1..254");
        }
        return priority;
    }
}
