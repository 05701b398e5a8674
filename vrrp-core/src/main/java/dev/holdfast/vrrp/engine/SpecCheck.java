package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.EngineSpec.GroupSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.RouterId;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.net.IpAddress;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Validates a configuration completely before any of it is applied. */
final class SpecCheck {
    private static final int MAX_TTL = 255;

    private SpecCheck() {}

    /** @throws IllegalArgumentException with all errors, one per line */
    static void check(EngineSpec config) {
        List<InstanceSpec> specs = config.instances();
        List<String> errors = new ArrayList<>();
        Set<String> names = new HashSet<>();
        Set<RouterId> ids = new HashSet<>();
        Set<String> interfaceNames = new HashSet<>();
        specs.forEach(spec -> interfaceNames.add(spec.interfaceName()));
        for (InstanceSpec spec : specs) {
            if (!names.add(spec.name())) {
                errors.add(spec.name() + ": the name is used twice");
            }
            if (!ids.add(spec.id())) {
                errors.add(spec.name() + ": virtual router ID " + spec.virtualRouterId() + " is used twice on "
                        + spec.interfaceName());
            }
            spec.virtualMac().ifPresent(mac -> checkVirtualMac(spec, mac, interfaceNames, errors));
            checkInstance(spec, errors);
        }
        checkGroups(config.groups(), names, errors);
        if (config.startupDelay().isNegative()) {
            errors.add("the startup delay must not be negative");
        }
        if (!errors.isEmpty()) {
            throw new IllegalArgumentException(String.join("\n", errors));
        }
    }

    private static void checkGroups(List<GroupSpec> groups, Set<String> instances, List<String> errors) {
        Set<String> names = new HashSet<>();
        Set<String> grouped = new HashSet<>();
        for (GroupSpec group : groups) {
            String label = "group " + group.name() + ": ";
            if (!names.add(group.name())) {
                errors.add(label + "the name is used twice");
            }
            if (group.members().isEmpty()) {
                errors.add(label + "it needs at least one member");
            }
            for (String member : group.members()) {
                if (!instances.contains(member)) {
                    errors.add(label + "there is no instance " + member);
                } else if (!grouped.add(member)) {
                    errors.add(label + member + " is listed twice, or belongs to two groups");
                }
            }
        }
    }

    private static void checkVirtualMac(
            InstanceSpec spec, VirtualMac mac, Set<String> interfaceNames, List<String> errors) {
        String name = mac.interfaceName();
        if (name.isEmpty() || name.length() > VirtualMac.MAX_NAME) {
            errors.add(spec.name() + ": the name of a virtual MAC's interface must have 1..15 characters, not " + name);
        }
        if (!interfaceNames.add(name)) {
            errors.add(spec.name() + ": " + name + " is already the name of another interface");
        }
        if (!VirtualMac.isUnicast(mac.address())) {
            errors.add(spec.name() + ": " + mac.addressText() + " is not a unicast MAC address");
        }
        if (spec.transport() instanceof Transport.Unicast && mac.transmit() == VirtualMac.Transmit.VIRTUAL) {
            errors.add(spec.name() + ": unicast advertisements cannot be sent from the virtual MAC");
        }
    }

    private static void checkInstance(InstanceSpec spec, List<String> errors) {
        try {
            // Both results are discarded. They are only built because their constructors validate the values.
            Instance.settings(spec, /* source= */ null);
            spec.advertisement(spec.priority());
        } catch (IllegalArgumentException e) {
            errors.add(spec.name() + ": " + e.getMessage());
        }
        if (spec.vipLifetime().isNegative() || spec.vipLifetime().toNanosPart() != 0) {
            errors.add(spec.name() + ": the VIP lifetime must be a whole number of seconds, not " + spec.vipLifetime());
        }

        boolean mixesFamilies =
                spec.addresses().stream().anyMatch(vip -> vip.address().family() != spec.family())
                        || spec.transport()
                                .source()
                                .filter(a -> a.family() != spec.family())
                                .isPresent()
                        || spec.transport().peerAddresses().stream().anyMatch(peer -> peer.family() != spec.family());
        if (spec.transport() instanceof Transport.Multicast multicast) {
            IpAddress group = multicast.group(spec.family());
            if (group.family() != spec.family() || !group.isMulticast()) {
                errors.add(spec.name() + ": " + group + " is not a multicast group in the instance's address family");
            }
        }
        if (spec.transport() instanceof Transport.Unicast unicast
                && (unicast.hopLimit() < 1 || unicast.hopLimit() > MAX_TTL)) {
            errors.add(spec.name() + ": the TTL must be 1..255, not " + unicast.hopLimit());
        }
        if (mixesFamilies) {
            errors.add(spec.name() + ": the VIPs, source and peers must be in the instance's address family; only"
                    + " excluded addresses may be in the other family");
        }
    }
}
