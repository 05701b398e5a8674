package dev.holdfast.agent.doctor;

import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Checks an instance's network interface: link, prefix, bridge or bond, and Wi-Fi. */
final class InterfaceCheck {
    private static final int IPV6_HOST = 128;

    private InterfaceCheck() {}

    /**
     * What is wrong with the instance's interface.
     *
     * @param virtual the virtual addresses of all instances; they do not count as the host's own
     */
    static List<Finding> card(InstanceSpec spec, List<InterfaceInfo> cards, Set<IpAddress> virtual, ConfigFix fix) {
        String name = spec.interfaceName();
        Optional<InterfaceInfo> found =
                cards.stream().filter(card -> card.name().equals(name)).findFirst();
        if (found.isEmpty()) {
            String others = cards.stream().map(InterfaceInfo::name).collect(Collectors.joining(", "));
            return List.of(new Finding(
                    Code.INTERFACE_MISSING,
                    name,
                    spec.name() + ": this host has no interface " + name + "; it has " + others,
                    "ip link show   # then set the key interface of " + spec.name()));
        }
        InterfaceInfo card = found.get();
        if (!card.up()) {
            return List.of(new Finding(
                    Code.INTERFACE_DOWN,
                    name,
                    spec.name() + ": the interface " + name + " is down",
                    "ip link set " + name + " up"));
        }
        if (!card.carrier()) {
            return List.of(new Finding(
                    Code.NO_CARRIER,
                    name,
                    spec.name() + ": the interface " + name + " has no link; check the cable and the switch",
                    "ip link show " + name));
        }
        List<Finding> findings = new ArrayList<>();
        for (VipAddress vip : spec.addresses()) {
            if (spec.deviceOf(vip).equals(name)) {
                prefix(spec, vip, card, virtual, fix).ifPresent(findings::add);
            }
        }
        return List.copyOf(findings);
    }

    private static Optional<Finding> prefix(
            InstanceSpec spec, VipAddress vip, InterfaceInfo card, Set<IpAddress> virtual, ConfigFix fix) {
        List<VipAddress> sameSubnet = card.addresses().stream()
                .filter(address -> !virtual.contains(address.address()))
                .filter(address -> address.networkContains(vip.address()))
                .toList();
        // Such an address has no network: it is routed to the host, as a cloud's floating address is.
        boolean single = vip.prefixLength() == vip.address().family().addressBytes() * 8;
        if (sameSubnet.isEmpty()) {
            return single || vip.address().isLinkLocal()
                    ? Optional.empty()
                    : Optional.of(new Finding(
                            Code.NO_ADDRESS_IN_PREFIX,
                            spec.name(),
                            spec.name() + ": " + card.name() + " has no address of its own in the network of " + vip,
                            "ip address add ADDRESS/" + vip.prefixLength() + " dev " + card.name()));
        }
        boolean fits = single || sameSubnet.stream().anyMatch(address -> address.prefixLength() == vip.prefixLength());
        if (fits) {
            return Optional.empty();
        }
        VipAddress own = sameSubnet.getFirst();
        return Optional.of(new Finding(
                Code.PREFIX_MISMATCH,
                spec.name(),
                spec.name() + ": the virtual address is " + vip + ", and " + card.name() + " has " + own
                        + ", with a different prefix length",
                fix.edit("write " + vip.address() + "/" + own.prefixLength())));
    }

    /** What the virtual addresses do to other programs on this host. */
    static List<Finding> sideEffects(
            InstanceSpec spec, List<InterfaceInfo> cards, Set<IpAddress> virtual, ConfigFix fix) {
        if (spec.priority() == RouterSettings.OWNER_PRIORITY) {
            // The addresses are the host's own.
            return List.of();
        }
        List<Finding> findings = new ArrayList<>();
        for (VipAddress vip : Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream())
                .toList()) {
            String device = spec.deviceOf(vip);
            // In the kernel's order. Over IPv4, the first address of a subnet is the source.
            List<IpAddress> subnet = cards.stream()
                    .filter(card -> card.name().equals(device))
                    .flatMap(card -> card.addresses().stream())
                    .filter(other -> other.prefixLength() == vip.prefixLength() && vip.networkContains(other.address()))
                    .map(VipAddress::address)
                    .toList();
            Optional<IpAddress> own = subnet.stream()
                    .filter(address -> !virtual.contains(address))
                    .findFirst();
            if (vip.address().family() == IpFamily.IPV4) {
                own.filter(_ -> subnet.getFirst().equals(vip.address()))
                        .ifPresent(address -> findings.add(isSource(vip, address, device)));
            } else if (own.isEmpty()
                    && vip.prefixLength() < IPV6_HOST
                    && !vip.address().isLinkLocal()
                    && !spec.vipLifetime().isZero()) {
                findings.add(lifetimeAdvertised(spec, vip, fix));
            }
        }
        return List.copyOf(findings);
    }

    private static Finding isSource(VipAddress vip, IpAddress own, String device) {
        return new Finding(
                Code.VIP_IS_SOURCE,
                vip.address().toString(),
                "this host's own connections start from the virtual address " + vip.address()
                        + " and break when it moves, because " + own + " was added to " + device + " after it",
                "sysctl -w net/ipv4/conf/" + device + "/promote_secondaries=1 && ip address del " + vip.address() + "/"
                        + vip.prefixLength() + " dev " + device
                        + "   # the agent puts it back at once. As a /32 it is never the source");
    }

    private static Finding lifetimeAdvertised(InstanceSpec spec, VipAddress vip, ConfigFix fix) {
        return new Finding(
                Code.VIP_LIFETIME_ADVERTISED,
                vip.address().toString(),
                spec.name() + ": " + vip + " is the only address of its prefix here, and has a lifetime of "
                        + spec.vipLifetime().toSeconds()
                        + " s. If dnsmasq sends router advertisements for it, clients get that lifetime and keep losing their addresses",
                fix.hocon()
                        ? fix.edit("write vip-lifetime = off in " + spec.name())
                        : "holdfast import " + fix.file() + "   # use the result, with vip-lifetime = off in "
                                + spec.name());
    }

    /**
     * Checks whether the instance's interface is a port of a bridge or bond.
     *
     * @param masterOf the bridge or bond that an interface is a port of
     */
    static List<Finding> port(InstanceSpec spec, Function<String, Optional<String>> masterOf, ConfigFix fix) {
        String name = spec.interfaceName();
        return masterOf.apply(name).stream()
                .map(master -> new Finding(
                        Code.INTERFACE_IS_PORT,
                        name,
                        spec.name() + ": " + name + " is a port of " + master + ", which receives all its packets",
                        fix.edit("write " + master + " as interface of " + spec.name())))
                .toList();
    }

    /** Access points send multicast only once, and drop frames that have a second MAC address. */
    static List<Finding> wireless(InstanceSpec spec, ConfigFix fix) {
        String start = spec.name() + ": " + spec.interfaceName() + " is Wi-Fi, ";
        if (spec.virtualMac().isPresent()) {
            return List.of(new Finding(
                    Code.WIFI_SETTINGS,
                    spec.interfaceName(),
                    start + "where a virtual MAC does not work",
                    fix.edit("remove the virtual MAC of " + spec.name())));
        }
        if (spec.transport() instanceof Transport.Multicast
                && spec.downTimerAdverts() <= RouterSettings.DEFAULT_DOWN_TIMER_ADVERTS) {
            return List.of(new Finding(
                    Code.WIFI_SETTINGS,
                    spec.interfaceName(),
                    start
                            + "which often loses multicast, so this host may take over without need; use unicast, or wait for more adverts",
                    fix.command(spec.name(), "down-timer-adverts", 8)));
        }
        return List.of();
    }
}
