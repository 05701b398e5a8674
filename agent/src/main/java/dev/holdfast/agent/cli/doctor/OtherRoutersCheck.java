package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.vrrp.engine.advertisement.ObservedAdvertisement;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The {@link Doctor}'s checks for conflicts between a VRRP instance and other routers, both on the network and
 * in a keepalived on this host.
 */
final class OtherRoutersCheck {
    private OtherRoutersCheck() {}

    /** Reports routers that use the instance's ID for other VIPs, and more than one MASTER of the instance. */
    static List<Finding> checkAdvertisements(
            InstanceSpec spec, Collection<ObservedAdvertisement> advertisements, ConfigFix fix) {
        int id = spec.virtualRouterId();
        Set<IpAddress> ownAddresses =
                spec.addresses().stream().map(VipAddress::address).collect(Collectors.toUnmodifiableSet());
        List<Finding> findings = new ArrayList<>();
        Set<IpAddress> foreignRouters = new TreeSet<>();
        Set<IpAddress> foreignAddresses = new TreeSet<>();
        Set<IpAddress> masters = new TreeSet<>();
        for (ObservedAdvertisement advertisement : advertisements) {
            if (advertisement.virtualRouterId() != id || advertisement.source().family() != spec.family()) {
                continue;
            }
            // An empty address list matches any other, because cloud setups move the VIP with a hook instead.
            boolean sharesAddresses = ownAddresses.isEmpty()
                    || advertisement.addresses().isEmpty()
                    || advertisement.addresses().stream().anyMatch(ownAddresses::contains);
            if (!sharesAddresses) {
                foreignRouters.add(advertisement.source());
                foreignAddresses.addAll(advertisement.addresses());
            } else if (advertisement.priority() > 0) {
                // Priority 0 is excluded because it marks a MASTER that is resigning.
                masters.add(advertisement.source());
            }
        }
        if (!foreignRouters.isEmpty()) {
            findings.add(Finding.of(FindingCode.VRID_IN_USE, spec.name())
                    .with("routers", foreignRouters)
                    .with("routerId", id)
                    .with("interface", spec.interfaceName())
                    .with("addresses", foreignAddresses)
                    .with(
                            Finding.COMMANDS,
                            fix.setKeyCommand(spec.name(), "virtual-router-id", nextFreeId(advertisements, id))));
        }
        if (masters.size() > 1) {
            findings.add(Finding.of(FindingCode.TWO_MASTERS, spec.name())
                    .with("hosts", masters)
                    .with("routerId", id)
                    .with("interface", spec.interfaceName()));
        }
        return findings;
    }

    /** Returns the first unused virtual router ID after {@code taken}, wrapping around. */
    private static int nextFreeId(Collection<ObservedAdvertisement> advertisements, int taken) {
        Set<Integer> used = advertisements.stream()
                .map(ObservedAdvertisement::virtualRouterId)
                .collect(Collectors.toSet());
        return RouterId.firstUnused(taken + 1, used).orElse(taken);
    }

    /** Reports a stopped but enabled keepalived that will claim the same virtual router or VIP after a reboot. */
    static List<Finding> checkEnabledKeepalived(InstanceSpec spec, List<InstanceSpec> keepalivedInstances) {
        List<IpAddress> ownAddresses =
                spec.addresses().stream().map(VipAddress::address).toList();
        return keepalivedInstances.stream()
                .filter(other -> isSameRouter(spec, other)
                        || other.addresses().stream().map(VipAddress::address).anyMatch(ownAddresses::contains))
                .map(other ->
                        Finding.of(FindingCode.KEEPALIVED_CONFLICT, spec.name()).with("instance", other.name()))
                .toList();
    }

    private static boolean isSameRouter(InstanceSpec spec, InstanceSpec other) {
        return other.interfaceName().equals(spec.interfaceName())
                && other.virtualRouterId() == spec.virtualRouterId()
                && other.family() == spec.family();
    }

    /** Reports a keepalived on this host that is running the same virtual router. */
    static List<Finding> checkRunningKeepalived(InstanceSpec spec, List<InstanceSpec> keepalivedInstances) {
        return keepalivedInstances.stream()
                .filter(other -> isSameRouter(spec, other))
                .map(other -> Finding.of(FindingCode.KEEPALIVED_CONFLICT, spec.name())
                        .with("instance", other.name())
                        .with("running", true)
                        .with("routerId", spec.virtualRouterId())
                        .with("interface", spec.interfaceName()))
                .toList();
    }
}
