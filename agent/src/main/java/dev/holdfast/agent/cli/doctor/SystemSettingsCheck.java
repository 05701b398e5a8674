package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.runtime.Capability;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/**
 * The {@link Doctor}'s checks of the system settings that VRRP depends on: capabilities, sysctls and
 * systemd-networkd.
 */
final class SystemSettingsCheck {

    private static final Pattern KEEP_CONFIGURATION = Pattern.compile("(?m)^\\h*KeepConfiguration\\h*=(.*)$");

    private SystemSettingsCheck() {}

    /**
     * Reports the capabilities that the agent needs and this process lacks.
     *
     * @param effective the process's effective capabilities as a bit set
     * @param realTime whether the event loop is to be scheduled in real time
     */
    static List<Finding> checkCapabilities(long effective, boolean realTime) {
        List<Finding> findings = new ArrayList<>();
        for (Capability missing : Capability.missingFrom(effective)) {
            findings.add(
                    Finding.of(FindingCode.CAPABILITY_MISSING, "CAP_" + missing).with("capability", missing.name()));
        }
        // Without the required capabilities, this is probably a run without sudo, which says nothing about the
        // scheduling that the agent will get.
        if (realTime && findings.isEmpty() && !Capability.SYS_NICE.isIn(effective)) {
            findings.add(Finding.of(FindingCode.REAL_TIME_DENIED, "CAP_SYS_NICE"));
        }
        return findings;
    }

    /**
     * Reports kernel settings that keep a VIP from working.
     *
     * @param sysctl looks up a setting such as {@code net.ipv4.conf.all.arp_ignore}
     */
    static List<Finding> checkSysctls(InstanceSpec spec, Function<String, Optional<String>> sysctl) {
        String name = spec.interfaceName();
        // sysctl(8) writes the dot of a name such as eth0.100 as a slash.
        String nameInKey = name.replace('.', '/');
        if (spec.family() == IpFamily.IPV6) {
            String key = "net.ipv6.conf." + nameInKey + ".disable_ipv6";
            boolean isDisabled = sysctl.apply(key).orElse("").equals("1");
            if (!isDisabled) {
                return List.of();
            }
            return List.of(Finding.of(FindingCode.KERNEL_SETTING, name)
                    .with("instance", spec.name())
                    .with("key", key)
                    .with("ipv6", true));
        }
        List<Finding> findings = new ArrayList<>();
        // The kernel uses the larger of the global and the per-interface value; 8 suppresses all ARP replies.
        for (String scope : List.of("all", nameInKey)) {
            String key = "net.ipv4.conf." + scope + ".arp_ignore";
            if (sysctl.apply(key).filter("8"::equals).isPresent()) {
                findings.add(Finding.of(FindingCode.KERNEL_SETTING, name)
                        .with("instance", spec.name())
                        .with("key", key));
            }
        }
        return List.copyOf(findings);
    }

    /**
     * Reports an interface from which systemd-networkd would remove the VIP when it restarts.
     *
     * @param link the interface's state file, {@code KEY=value} lines
     * @param network the interface's .network file, with drop-ins
     * @param hasLifetime whether the VIP has a lifetime, in which case networkd treats it like a DHCP lease
     *     ({@code link_address_is_dynamic} in networkd-address.c)
     */
    static List<Finding> checkNetworkd(String interfaceName, String link, String network, boolean hasLifetime) {
        Optional<String> file = findValue(link, "NETWORK_FILE");
        boolean managed =
                findValue(link, "ADMIN_STATE").filter("configured"::equals).isPresent();
        // A later assignment, such as one in a drop-in, overrides the earlier ones.
        boolean keepsVip = KEEP_CONFIGURATION
                .matcher(network)
                .results()
                .map(assignment -> assignment.group(1).strip())
                .reduce((_, last) -> last)
                .filter(value -> value.matches("(?i:yes|y|true|t|on|1)|" + (hasLifetime ? "dhcp|dynamic" : "static")))
                .isPresent();
        if (!managed || file.isEmpty() || keepsVip) {
            return List.of();
        }
        String name = file.get().substring(file.get().lastIndexOf('/') + 1);
        String dropInDirectory = "/etc/systemd/network/" + name + ".d";
        return List.of(Finding.of(FindingCode.NETWORKD_REMOVES_VIP, interfaceName)
                .with("file", file)
                .with("directory", dropInDirectory));
    }

    /** Returns the first non-empty value of the key in text that consists of {@code KEY=value} lines. */
    static Optional<String> findValue(String lines, String key) {
        return lines.lines()
                .filter(line -> line.startsWith(key + "="))
                .map(line -> line.substring(key.length() + 1).strip())
                .filter(value -> !value.isEmpty())
                .findFirst();
    }
}
