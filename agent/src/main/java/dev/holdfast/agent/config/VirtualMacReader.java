package dev.holdfast.agent.config;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.engine.spec.VirtualMac.Transmit;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads {@code virtual-mac} ({@code true}, {@code false} or a block) and gives each virtual MAC interface a unique
 * name.
 */
final class VirtualMacReader {
    private static final String KEY = "virtual-mac";
    private static final String ADDRESS_FORM =
            "a unicast MAC address of six bytes, such as 02:00:00:00:00:33, the same on all hosts";

    private final ConfigReport report;
    private final Map<String, String> instances = new HashMap<>();

    VirtualMacReader(ConfigReport report) {
        this.report = report;
    }

    Optional<VirtualMac> read(
            HoconSection section, String instance, IpFamily family, int virtualRouterId, Transport transport) {
        if (!section.holdsObject(KEY)) {
            if (!section.bool(KEY, false)) {
                return Optional.empty();
            }
            return Optional.of(new VirtualMac(
                    freeName(instance, family, virtualRouterId),
                    VirtualMac.addressOf(family, virtualRouterId),
                    defaultTransmit(transport)));
        }
        HoconSection keys = section.section(KEY);
        Optional<String> name = keys.scalar("name", NameRules.INTERFACE_FORM, NameRules::networkInterface);
        Optional<Long> address = keys.scalar("address", ADDRESS_FORM, VirtualMac::parseAddress);
        Transmit transmit = keys.choice("transmit", List.of(Transmit.values()), defaultTransmit(transport));
        keys.finish();
        if (transport instanceof Transport.Unicast && transmit == Transmit.VIRTUAL) {
            report.fault(FaultReason.CONFLICT, keys.path("transmit"), "virtual", "base, for unicast adverts");
        }
        name.ifPresent(chosen -> {
            String other = instances.putIfAbsent(chosen, instance);
            if (other != null) {
                report.fault(
                        FaultReason.DUPLICATE,
                        keys.path("name"),
                        chosen,
                        "a name that no other virtual MAC has; " + other + " has it");
            }
        });
        return Optional.of(new VirtualMac(
                name.orElseGet(() -> freeName(instance, family, virtualRouterId)),
                address.orElseGet(() -> VirtualMac.addressOf(family, virtualRouterId)),
                transmit));
    }

    /**
     * Unicast uses the base interface, because resolving a peer's MAC needs a source address on the sending interface.
     */
    private static Transmit defaultTransmit(Transport transport) {
        return transport instanceof Transport.Unicast ? Transmit.BASE : Transmit.VIRTUAL;
    }

    /** Adds a number to the name if several interfaces use the same virtual router id, as keepalived does. */
    private String freeName(String instance, IpFamily family, int virtualRouterId) {
        String name = VirtualMac.nameOf(family, virtualRouterId);
        for (int i = 1; instances.putIfAbsent(name, instance) != null; i++) {
            name = "vrrp" + (family == IpFamily.IPV6 ? "6-" : "") + i + "." + virtualRouterId;
        }
        return name;
    }
}
