package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.cli.init.WifiTiming;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/** The {@link Doctor}'s checks of a VRRP instance's network interface: link, subnet, bridge or bond, and Wi-Fi. */
final class InterfaceCheck {
    private static final int IPV6_HOST_PREFIX_LENGTH = 128;

    private InterfaceCheck() {}

    /**
     * Checks that the interface exists, is up, has a link, and is in the subnet of each VIP.
     *
     * @param virtualAddresses the VIPs of all instances; they do not count as the host's own
     */
    static List<Finding> checkLinkAndPrefix(
            InstanceSpec spec, List<InterfaceInfo> interfaces, Set<IpAddress> virtualAddresses, ConfigFix fix) {
        String name = spec.interfaceName();
        Optional<InterfaceInfo> found =
                interfaces.stream().filter(nic -> nic.name().equals(name)).findFirst();
        if (found.isEmpty()) {

            return List.of(Finding.of(FindingCode.WRONG_INTERFACE, name)
                    .with("instance", spec.name())
                    .with(
                            "interfaces",
                            interfaces.stream().map(InterfaceInfo::name).toList()));
        }
        InterfaceInfo nic = found.get();
        if (!nic.up()) {
            return List.of(Finding.of(FindingCode.INTERFACE_DOWN, name));
        }
        if (!nic.carrier()) {
            return List.of(Finding.of(FindingCode.INTERFACE_DOWN, name).with("noCarrier", true));
        }
        List<Finding> findings = new ArrayList<>();
        for (VipAddress vip : spec.addresses()) {
            if (spec.deviceOf(vip).equals(name)) {
                checkPrefix(spec, vip, nic, virtualAddresses, fix).ifPresent(findings::add);
            }
        }
        return List.copyOf(findings);
    }

    /** Checks that the interface has an address of its own in the VIP's subnet, with the same prefix length. */
    private static Optional<Finding> checkPrefix(
            InstanceSpec spec, VipAddress vip, InterfaceInfo nic, Set<IpAddress> virtualAddresses, ConfigFix fix) {
        List<VipAddress> sameSubnet = nic.addresses().stream()
                .filter(address -> !virtualAddresses.contains(address.address()))
                .filter(address -> address.networkContains(vip.address()))
                .toList();
        // A /32 or /128 needs no subnet: it is routed to the host, like a cloud provider's floating address.
        boolean isHostRoute = vip.prefixLength() == vip.address().family().addressBytes() * Byte.SIZE;
        if (isHostRoute) {
            return Optional.empty();
        }
        if (sameSubnet.isEmpty()) {
            if (vip.address().isLinkLocal()) {
                return Optional.empty();
            }
            return Optional.of(Finding.of(FindingCode.PREFIX_MISMATCH, spec.name())
                    .with("noOwnAddress", true)
                    .with("interface", nic.name())
                    .with("vip", vip.toString())
                    .with("prefixLength", vip.prefixLength()));
        }
        if (sameSubnet.stream().anyMatch(address -> address.prefixLength() == vip.prefixLength())) {
            return Optional.empty();
        }
        VipAddress ownAddress = sameSubnet.getFirst();
        return Optional.of(Finding.of(FindingCode.PREFIX_MISMATCH, spec.name())
                .with("interface", nic.name())
                .with("vip", vip.toString())
                .with("ownAddress", ownAddress.toString())
                .with("correctedVip", vip.address() + "/" + ownAddress.prefixLength())
                .with("file", fix.file().toString()));
    }

    /**
     * Checks whether a VIP interferes with other programs:
     * <ul>
     * <li>If an IPv4 VIP was added before the host's own address, the kernel uses it as the source of outgoing
     * connections, which then break when the VIP moves.
     * <li>If an IPv6 VIP is the only address of its prefix, dnsmasq copies its short lifetime into router
     * advertisements, and clients keep losing their addresses.
     * </ul>
     */
    static List<Finding> checkSideEffects(
            InstanceSpec spec, List<InterfaceInfo> interfaces, Set<IpAddress> virtualAddresses, ConfigFix fix) {
        if (spec.priority() == RouterSettings.OWNER_PRIORITY) {
            // Priority 255 means that the VIPs are the host's own permanent addresses.
            return List.of();
        }
        List<Finding> findings = new ArrayList<>();
        for (VipAddress vip : spec.allAddresses().toList()) {
            String device = spec.deviceOf(vip);
            // For IPv4, the kernel uses a subnet's first address as the source.
            List<IpAddress> subnet = addressesInSubnetOf(vip, device, interfaces);
            Optional<IpAddress> ownAddress = subnet.stream()
                    .filter(address -> !virtualAddresses.contains(address))
                    .findFirst();
            if (vip.address().family() == IpFamily.IPV4) {
                if (ownAddress.isPresent() && subnet.getFirst().equals(vip.address())) {
                    findings.add(vipIsSourceFinding(vip, ownAddress.get(), device));
                }
            } else if (ownAddress.isEmpty() && hasExpiringIpv6Prefix(spec, vip)) {
                findings.add(lifetimeAdvertisedFinding(spec, vip, fix));
            }
        }
        return List.copyOf(findings);
    }

    /** Returns the device's addresses in the VIP's subnet, in the kernel's order. */
    private static List<IpAddress> addressesInSubnetOf(VipAddress vip, String device, List<InterfaceInfo> interfaces) {
        return interfaces.stream()
                .filter(nic -> nic.name().equals(device))
                .flatMap(nic -> nic.addresses().stream())
                .filter(other -> other.prefixLength() == vip.prefixLength() && vip.networkContains(other.address()))
                .map(VipAddress::address)
                .toList();
    }

    private static boolean hasExpiringIpv6Prefix(InstanceSpec spec, VipAddress vip) {
        boolean isAdvertisablePrefix =
                vip.prefixLength() < IPV6_HOST_PREFIX_LENGTH && !vip.address().isLinkLocal();
        boolean isPermanent = spec.vipLifetime().isZero();
        return isAdvertisablePrefix && !isPermanent;
    }

    private static Finding vipIsSourceFinding(VipAddress vip, IpAddress ownAddress, String device) {
        return Finding.of(FindingCode.VIP_IS_SOURCE, vip.address().toString())
                .with("prefixLength", vip.prefixLength())
                .with("interface", device)
                .with("ownAddress", ownAddress.toString());
    }

    private static Finding lifetimeAdvertisedFinding(InstanceSpec spec, VipAddress vip, ConfigFix fix) {
        return Finding.of(FindingCode.VIP_LIFETIME_ADVERTISED, vip.address().toString())
                .with("vip", vip.toString())
                .with("seconds", spec.vipLifetime().toSeconds())
                .with("instance", spec.name())
                .with("file", fix.file().toString())
                .with("hocon", fix.hocon());
    }

    /**
     * Checks whether the instance's interface is a port of a bridge or bond.
     *
     * @param masterOf the bridge or bond that an interface is a port of
     */
    static List<Finding> checkBridgeOrBondPort(
            InstanceSpec spec, Function<String, Optional<String>> masterOf, ConfigFix fix) {
        String name = spec.interfaceName();
        return masterOf.apply(name).stream()
                .map(master -> Finding.of(FindingCode.WRONG_INTERFACE, name)
                        .with("bridge", master)
                        .with("instance", spec.name())
                        .with("file", fix.file().toString()))
                .toList();
    }

    /**
     * Checks an instance on Wi-Fi, where access points do not retransmit multicast and drop frames from a second MAC
     * address.
     */
    static List<Finding> checkWireless(InstanceSpec spec, ConfigFix fix) {

        if (spec.virtualMac().isPresent()) {
            return List.of(Finding.of(FindingCode.WIFI_SETTINGS, spec.interfaceName())
                    .with("virtualMac", true)
                    .with("instance", spec.name())
                    .with("file", fix.file().toString()));
        }
        if (spec.transport() instanceof Transport.Multicast && !spec.hasExtendedDownTimer()) {
            int advertisements = WifiTiming.downTimerAdvertisements(spec.advertisementInterval());
            return List.of(Finding.of(FindingCode.WIFI_SETTINGS, spec.interfaceName())
                    .with(Finding.COMMANDS, fix.setDownTimerCommand(spec, advertisements)));
        }
        return List.of();
    }
}
