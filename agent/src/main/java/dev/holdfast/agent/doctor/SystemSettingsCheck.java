package dev.holdfast.agent.doctor;

import dev.holdfast.agent.status.Problem;
import dev.holdfast.agent.status.ProblemKind;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Pattern;

/** Checks other host settings that affect a virtual router. */
final class SystemSettingsCheck {
    private static final Pattern KEEPS =
            Pattern.compile("(?m)^\\s*KeepConfiguration\\s*=\\s*(yes|true|on|1|static)\\s*$");

    /** Capabilities by the number of their bit, capabilities(7). */
    private static final Map<String, Integer> NEEDED = Map.of("CAP_NET_ADMIN", 12, "CAP_NET_RAW", 13);

    private static final int SYS_NICE = 23;

    private SystemSettingsCheck() {}

    /**
     * Whether a process like this one may do what the agent does.
     *
     * @param effective the set of capabilities, a bit each
     * @param realTime whether the event loop is to be scheduled in real time
     */
    static List<Problem> capabilities(long effective, boolean realTime) {
        List<Problem> findings = new ArrayList<>();
        NEEDED.forEach((name, bit) -> {
            if ((effective >>> bit & 1) == 0) {
                findings.add(new Problem(
                        ProblemKind.CAPABILITY_MISSING,
                        name,
                        "this process lacks " + name + ", without which the agent can't run",
                        "sudo holdfast doctor   # in a container: --cap-add " + name.substring(4)));
            }
        });
        if (realTime && (effective >>> SYS_NICE & 1) == 0) {
            findings.add(new Problem(
                    ProblemKind.REAL_TIME_REFUSED,
                    "CAP_SYS_NICE",
                    "this process lacks CAP_SYS_NICE: without it the agent gets no real-time scheduling, and may be late "
                            + "on a busy host",
                    "sudo holdfast doctor   # in a container: --cap-add SYS_NICE"));
        }
        return findings;
    }

    /**
     * Checks whether the instance's interface is a port of a bridge or bond.
     *
     * @param masterOf the bridge or bond that an interface is a port of
     */
    static List<Problem> port(InstanceSpec spec, Function<String, Optional<String>> masterOf, FixCommand setting) {
        String name = spec.interfaceName();
        return masterOf.apply(name).stream()
                .map(master -> new Problem(
                        ProblemKind.INTERFACE_IS_PORT,
                        name,
                        spec.name() + ": " + name + " is a port of " + master + ", which receives all its packets",
                        setting.edit("write " + master + " as interface of " + spec.name())))
                .toList();
    }

    /** Access points send multicast only once, and drop frames that have a second MAC address. */
    static List<Problem> wireless(InstanceSpec spec, FixCommand setting) {
        String start = spec.name() + ": " + spec.interfaceName() + " is Wi-Fi, ";
        if (spec.virtualMac().isPresent()) {
            return List.of(new Problem(
                    ProblemKind.WIFI_SETTINGS,
                    spec.interfaceName(),
                    start + "where a virtual MAC does not work",
                    setting.edit("remove the virtual MAC of " + spec.name())));
        }
        if (spec.transport() instanceof Transport.Multicast
                && spec.downTimerAdverts() <= RouterSettings.USUAL_DOWN_TIMER_ADVERTS) {
            return List.of(new Problem(
                    ProblemKind.WIFI_SETTINGS,
                    spec.interfaceName(),
                    start
                            + "which often loses multicast, so this host may take over without need; use unicast, or wait for more adverts",
                    setting.command(spec.name(), "down-timer-adverts", 8)));
        }
        return List.of();
    }

    /**
     * Settings of the kernel under which a virtual address does not work.
     *
     * @param sysctl the value of a setting, for example of {@code net.ipv4.conf.all.arp_ignore}; empty if there is none
     */
    static List<Problem> kernel(InstanceSpec spec, Function<String, Optional<String>> sysctl) {
        String name = spec.interfaceName();
        if (spec.family() == IpFamily.IPV6) {
            String key = "net.ipv6.conf." + name + ".disable_ipv6";
            return sysctl.apply(key).filter("1"::equals).stream()
                    .map(_ -> new Problem(
                            ProblemKind.KERNEL_SETTING,
                            name,
                            spec.name() + ": IPv6 is turned off on " + name,
                            "sysctl -w " + key + "=0"))
                    .toList();
        }
        List<Problem> findings = new ArrayList<>();
        // The kernel uses the larger of the two values. With 8 it answers no ARP requests.
        for (String which : List.of("all", name)) {
            String key = "net.ipv4.conf." + which + ".arp_ignore";
            if (sysctl.apply(key).filter("8"::equals).isPresent()) {
                findings.add(new Problem(
                        ProblemKind.KERNEL_SETTING,
                        name,
                        spec.name() + ": " + key + " is 8, so this host answers no ARP request for its addresses",
                        "sysctl -w " + key + "=0"));
            }
        }
        return findings;
    }

    /**
     * Whether systemd-networkd removes addresses that it did not set.
     *
     * @param link what it notes of the interface, {@code KEY=value} lines
     * @param network its file for the interface, with drop-ins
     */
    static List<Problem> networkd(String interfaceName, String link, String network) {
        Optional<String> file = value(link, "NETWORK_FILE");
        boolean managed =
                value(link, "ADMIN_STATE").filter("configured"::equals).isPresent();
        if (!managed || file.isEmpty() || KEEPS.matcher(network).find()) {
            return List.of();
        }
        String name = file.get().substring(file.get().lastIndexOf('/') + 1);
        String folder = "/etc/systemd/network/" + name + ".d";
        return List.of(new Problem(
                ProblemKind.NETWORKD_REMOVES_ADDRESS,
                interfaceName,
                "systemd-networkd manages " + interfaceName + " by " + file.get()
                        + ", and removes the virtual address whenever it restarts",
                "mkdir -p " + folder + " && printf '[Network]\\nKeepConfiguration=static\\n' > " + folder
                        + "/holdfast.conf && networkctl reload"));
    }

    /** The value of a key among {@code KEY=value} lines. */
    static Optional<String> value(String lines, String key) {
        return lines.lines()
                .filter(line -> line.startsWith(key + "="))
                .map(line -> line.substring(key.length() + 1).strip())
                .filter(value -> !value.isEmpty())
                .findFirst();
    }

    /** Whether a keepalived that runs on this host has one of its virtual routers. */
    static List<Problem> keepalived(InstanceSpec spec, List<InstanceSpec> ofKeepalived) {
        return ofKeepalived.stream()
                .filter(other -> other.interfaceName().equals(spec.interfaceName())
                        && other.virtualRouterId() == spec.virtualRouterId()
                        && other.family() == spec.family())
                .map(other -> new Problem(
                        ProblemKind.KEEPALIVED_BESIDE,
                        spec.name(),
                        spec.name() + ": a keepalived on this host runs the virtual router id " + spec.virtualRouterId()
                                + " on " + spec.interfaceName() + " too, as " + other.name(),
                        "systemctl disable --now keepalived"))
                .toList();
    }
}
