package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.engine.spec.VirtualMac.Transmit;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Reads the {@code virtual-mac} key of each VRRP instance: {@code true}, {@code false} or an object with options. With
 * a virtual MAC, the VIPs are assigned to a macvlan interface whose MAC address moves with them. One reader handles all
 * instances, so that it can keep the interface names unique.
 */
final class VirtualMacReader {
    private static final String KEY = "virtual-mac";

    /** Describes a valid value in error messages. */
    private static final String ACCEPTED_ADDRESS =
            "a unicast MAC address of six bytes, such as 02:00:00:00:00:33, the same on all hosts";

    private final ConfigReport report;
    private final Map<String, String> instanceByInterface = new HashMap<>();

    VirtualMacReader(ConfigReport report) {
        this.report = report;
    }

    /** Returns the virtual MAC of the named instance; empty if the instance uses none. */
    Optional<VirtualMac> read(
            HoconSection section, String instance, IpFamily family, int virtualRouterId, Transport transport) {
        if (!section.isObject(KEY)) {
            if (!section.read(KEY, ValueType.BOOLEAN)) {
                return Optional.empty();
            }
            return Optional.of(new VirtualMac(
                    reserveName(instance, family, virtualRouterId),
                    VirtualMac.addressOf(family, virtualRouterId),
                    defaultTransmit(transport)));
        }
        HoconSection options = section.section(KEY);
        Optional<String> name =
                options.readOptional("name", NameRules.ACCEPTED_INTERFACE, NameRules::validateInterface);
        Optional<Long> address = options.readOptional("address", ACCEPTED_ADDRESS, VirtualMac::parseAddress);
        Transmit transmit = options.readOptional("transmit", ValueType.oneOf(Transmit.class))
                .orElse(defaultTransmit(transport));
        options.rejectUnknownKeys();
        if (transport instanceof Transport.Unicast && transmit == Transmit.VIRTUAL) {
            report.addFault(
                    FaultReason.CONFLICT,
                    options.path("transmit"),
                    "virtual",
                    "base, because the instance uses unicast");
        }
        name.ifPresent(interfaceName -> {
            String otherInstance = instanceByInterface.putIfAbsent(interfaceName, instance);
            if (otherInstance != null) {
                report.addFault(
                        FaultReason.DUPLICATE,
                        options.path("name"),
                        interfaceName,
                        "a name that no other virtual MAC uses; " + otherInstance + " already uses it");
            }
        });
        return Optional.of(new VirtualMac(
                name.orElseGet(() -> reserveName(instance, family, virtualRouterId)),
                address.orElseGet(() -> VirtualMac.addressOf(family, virtualRouterId)),
                transmit));
    }

    /**
     * Returns the default interface for sending. Unicast uses the base interface, because resolving a peer's MAC
     * address requires a source address on the sending interface.
     */
    private static Transmit defaultTransmit(Transport transport) {
        return transport instanceof Transport.Unicast ? Transmit.BASE : Transmit.VIRTUAL;
    }

    /** Reserves the standard interface name, and adds a counter if that name is taken, as keepalived does. */
    private String reserveName(String instance, IpFamily family, int virtualRouterId) {
        String name = VirtualMac.nameOf(family, virtualRouterId);
        for (int i = 1; instanceByInterface.putIfAbsent(name, instance) != null; i++) {
            name = "vrrp" + (family == IpFamily.IPV6 ? "6-" : "") + i + "." + virtualRouterId;
        }
        return name;
    }
}
