package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Explains lost packets, with commands for this host's firewall. It finds out which firewall runs, not what its rules mean. */
final class FirewallAdvice {
    private static final Pattern TABLE_OR_CHAIN = Pattern.compile(
            "(?m)^table (\\w+ \\S+)|chain ([\\w.-]+) \\{[^}]*?type filter hook (input|prerouting|output|postrouting)");

    private static final String SUBNET_PLACEHOLDER = "NETWORK";

    private final Function<String, String> output;

    /** @param output what a command prints; empty if it fails */
    FirewallAdvice(Function<String, String> output) {
        this.output = output;
    }

    Finding problem(FirewallProbes.Lost lost) {
        String packets = lost.traffic().text() + " from " + lost.from();
        if (lost.traffic().large() && !lost.atSender()) {
            return new Finding(
                    Code.LARGE_PACKETS_LOST,
                    lost.address(),
                    packets + " do not reach " + lost.to() + ", but small ones do",
                    "ip link show   # on both: the MTU must be the same, and the network between them must carry it");
        }
        String host = lost.atSender() ? lost.from() : lost.to();
        return new Finding(
                Code.FIREWALL_DROPS,
                lost.address(),
                packets + " do not reach " + lost.to() + ": the firewall of " + host
                        + (lost.atSender() ? " drops them on the way out" : " or the network drops them"),
                lost.inbound() == lost.atSender()
                        ? "sudo holdfast doctor   # on " + host + ": it prints the command for that firewall"
                        : commands(lost.traffic(), lost.address(), lost.inbound()));
    }

    /** A packet must pass every chain, so each gets a command. */
    private String commands(RequiredTraffic traffic, String other, boolean in) {
        String ip = (traffic.group().isEmpty() ? other : traffic.group()).contains(":") ? "ip6" : "ip";
        Set<String> commands = new LinkedHashSet<>();
        String table = "";
        for (Matcher found = TABLE_OR_CHAIN.matcher(output.apply("nft list chains")); found.find(); ) {
            if (found.group(1) != null) {
                table = found.group(1);
            } else if (in && table.equals("inet firewalld")) {
                commands.add(firewalld(List.of(traffic), other));
            } else if (table.matches("(inet|" + ip + ") (?!firewalld|docker)[\\w.-]+")
                    && in == found.group(3).matches("input|prerouting")
                    // These belong to iptables.
                    && !(table + " " + found.group(2)).matches("ip6? (filter|raw|mangle|security) [A-Z]+")) {
                commands.add("nft insert rule " + table + " " + found.group(2) + " " + nft(traffic, in ? other : ""));
            }
        }
        String chain = in ? "INPUT" : "OUTPUT";
        String rules = output.apply(ip + "tables -S " + chain).strip();
        if (rules.contains("-j ufw") && output.apply("ufw status").contains(": active")) {
            commands.add(ufw(traffic, other, in));
        } else if (!rules.isEmpty() && !rules.equals("-P " + chain + " ACCEPT")) {
            commands.add(ip + "tables -I " + chain + " " + iptables(traffic, in ? other : ""));
        }
        return commands.isEmpty()
                ? "nft list ruleset; " + ip
                        + "tables-save   # if no rule drops them, check the switch or the cloud's firewall"
                : String.join("\n", commands)
                        + (in && needsSource(traffic, other)
                                ? "   # and for every other node, also those without an agent"
                                : "");
    }

    /** The commands that open all ports of a configuration, one line for each kind of firewall. */
    static List<String> openAll(HoldfastConfig config) {
        List<RequiredTraffic> all = new ArrayList<>(
                config.vrrp().specs().stream().map(RequiredTraffic::adverts).toList());
        all.addAll(RequiredTraffic.ofAgents(config, at -> !at.isLoopbackAddress()));
        if (config.swarm().enabled()) {
            all.addAll(RequiredTraffic.ofSwarm(RequiredTraffic.OVERLAY_PORT));
        }
        boolean ipv6 = config.vrrp().specs().stream().anyMatch(spec -> spec.family() == IpFamily.IPV6);
        return List.of(
                firewalld(all, SUBNET_PLACEHOLDER),
                join(all, each -> ufw(each, SUBNET_PLACEHOLDER, true), " && "),
                join(all, each -> "nft insert rule inet filter input " + nft(each, SUBNET_PLACEHOLDER), " && "),
                join(all, each -> "iptables -I INPUT " + iptables(each, SUBNET_PLACEHOLDER), " && ")
                        + (ipv6 ? "   # and with ip6tables" : ""));
    }

    /** Overlay packets carry no proof of their sender, so their port must not be open to everybody. */
    private static boolean needsSource(RequiredTraffic traffic, String other) {
        return !other.isEmpty() && traffic.port() != 0 && traffic.protocolName().equals("udp");
    }

    /** One call for each rule, because firewall-cmd refuses to mix kinds. No reload: it deletes Docker's rules for ingress ports. */
    private static String firewalld(List<RequiredTraffic> all, String other) {
        String rules = join(all, each -> firewalldRule(each, other), " ");
        return "for rule in " + rules + "; do firewall-cmd \"$rule\" && firewall-cmd --permanent \"$rule\"; done"
                + "   # add --zone if the interface is not in the default zone";
    }

    private static String firewalldRule(RequiredTraffic traffic, String other) {
        if (needsSource(traffic, other)) {
            return "'--add-rich-rule=rule family=%s source address=%s port port=%d protocol=udp accept'"
                    .formatted(other.contains(":") ? "ipv6" : "ipv4", other, traffic.port());
        }
        return traffic.port() == 0
                ? "--add-protocol=vrrp"
                : "--add-port=" + traffic.port() + "/" + traffic.protocolName();
    }

    /** Not every version of ufw knows VRRP. */
    private static String ufw(RequiredTraffic traffic, String other, boolean in) {
        if (in && needsSource(traffic, other)) {
            return "ufw allow from " + other + " to any port " + traffic.port() + " proto udp";
        }
        String vrrp = traffic.group().isEmpty() ? (in ? "from " : "to ") + other : "to " + traffic.group();
        return "ufw allow " + (in ? "" : "out ")
                + (traffic.port() == 0 ? vrrp : traffic.port() + "/" + traffic.protocolName());
    }

    private static String nft(RequiredTraffic traffic, String from) {
        return (needsSource(traffic, from) ? (from.contains(":") ? "ip6" : "ip") + " saddr " + from + " " : "")
                + (traffic.port() == 0 ? "meta l4proto 112" : traffic.protocolName() + " dport " + traffic.port())
                + " accept";
    }

    private static String iptables(RequiredTraffic traffic, String from) {
        return (needsSource(traffic, from) ? "-s " + from + " " : "") + "-p "
                + (traffic.port() == 0 ? "112" : traffic.protocolName() + " --dport " + traffic.port()) + " -j ACCEPT";
    }

    private static String join(List<RequiredTraffic> all, Function<RequiredTraffic, String> text, String separator) {
        return all.stream().map(text).distinct().collect(Collectors.joining(separator));
    }
}
