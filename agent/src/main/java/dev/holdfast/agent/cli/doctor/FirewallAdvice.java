package dev.holdfast.agent.cli.doctor;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes;
import dev.holdfast.agent.monitoring.firewall.RequiredTraffic;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.vrrp.net.IpFamily;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Turns a lost test packet into a {@link Finding} with the command that opens this host's firewall. It detects
 * which firewall is in use (firewalld, ufw, nftables or iptables), but does not interpret the existing rules.
 *
 * <p>Throughout this class, {@code peer} is the address or subnet of the other host, and {@code inbound} is true for
 * traffic that this host receives.
 */
final class FirewallAdvice {
    /** Matches a table header or a filter chain in the output of {@code nft list chains}. */
    private static final Pattern TABLE_OR_CHAIN = Pattern.compile("(?m)^table (?<table>\\w+ \\S+)"
            + "|chain (?<chain>[\\w.-]+) \\{[^}]*?type filter hook (?<hook>input|prerouting|output|postrouting)");

    /** The IP protocol number of VRRP, which has no ports. */
    private static final String VRRP_PROTOCOL = "112";

    private final Function<String, String> commandOutput;

    /**
     * Creates the advice for this host.
     *
     * @param commandOutput runs a command such as {@code nft list chains} and returns its output, or an empty string if
     *     the command fails
     */
    FirewallAdvice(Function<String, String> commandOutput) {
        this.commandOutput = commandOutput;
    }

    /**
     * Describes the lost packet. The finding includes a firewall command only if this host's firewall is the suspect,
     * because the other host's firewall cannot be inspected from here.
     */
    Finding toFinding(FirewallProbes.LostPacket lost) {
        // Losing only large packets on the way points to an MTU mismatch rather than to a firewall.
        boolean isMtuMismatch = lost.traffic().large() && !lost.droppedBySender();
        Finding finding = Finding.of(
                        isMtuMismatch ? FindingCode.LARGE_PACKETS_LOST : FindingCode.FIREWALL_DROPS, lost.address())
                .with("traffic", lost.traffic().describe())
                .with("sender", lost.from())
                .with("receiver", lost.to())
                .with("droppedBySender", lost.droppedBySender())
                .failingOn(lost.traffic().isOverlay() ? List.of(lost.from(), lost.to()) : List.of());
        if (isMtuMismatch) {
            return finding;
        }
        // Unless the sender's own firewall rejected the packet, the receiver's firewall is the suspect.
        boolean otherHostIsSender = lost.inbound();
        boolean suspectIsOtherHost = lost.droppedBySender() ? otherHostIsSender : !otherHostIsSender;
        return suspectIsOtherHost
                ? finding.with(Finding.RUN_ON, lost.droppedBySender() ? lost.from() : lost.to())
                : finding.with(
                        Finding.COMMANDS,
                        commandsToAllow(lost.traffic(), lost.address(), lost.inbound())
                                .lines()
                                .toList());
    }

    /** Returns one command for each firewall chain in use, because a packet has to pass all of them. */
    private String commandsToAllow(RequiredTraffic traffic, String peer, boolean inbound) {
        String family = nftFamily(traffic.group().orElse(peer));
        String iptables = family.equals("ip6") ? "ip6tables" : "iptables";
        Set<String> commands = nftablesCommands(traffic, peer, inbound, family);

        String chain = inbound ? "INPUT" : "OUTPUT";
        String rules = commandOutput.apply(iptables + " -S " + chain).strip();
        boolean managedByUfw =
                rules.contains("-j ufw") && commandOutput.apply("ufw status").contains(": active");
        boolean acceptsEverything = rules.isEmpty() || rules.equals("-P " + chain + " ACCEPT");
        if (managedByUfw) {
            commands.add(ufwCommand(traffic, peer, inbound));
        } else if (!acceptsEverything) {
            commands.add("sudo " + iptables + " -I " + chain + " " + iptablesRule(traffic, peer, inbound));
        }
        if (commands.isEmpty()) {
            return "sudo nft list ruleset; sudo " + iptables
                    + "-save   # if no rule drops them, check the switch or your cloud provider's firewall";
        }
        String note = inbound && needsSourceFilter(traffic)
                ? "   # repeat for every other Swarm node, including those without Holdfast"
                : "";
        return String.join("\n", commands) + note;
    }

    /** Returns the commands for firewalld and for the nftables chains that the administrator manages directly. */
    private Set<String> nftablesCommands(RequiredTraffic traffic, String peer, boolean inbound, String family) {
        Set<String> commands = new LinkedHashSet<>();
        String chains = commandOutput.apply("nft list chains");
        // firewalld uses nftables through a library, so its host may lack the nft command.
        if (inbound
                && chains.isEmpty()
                && commandOutput.apply("firewall-cmd --state").startsWith("running")) {
            commands.add(firewalldCommand(List.of(traffic), peer));
        }
        // The output has a header such as "table inet filter", followed by the chains of that table.
        String table = "";
        Matcher match = TABLE_OR_CHAIN.matcher(chains);
        while (match.find()) {
            if (match.group("table") != null) {
                table = match.group("table");
                continue;
            }
            String chain = table + " " + match.group("chain");
            // A table for this IP family that neither firewalld nor Docker manages.
            boolean isCustomTable = table.matches("(inet|" + family + ") (?!firewalld|docker)[\\w.-]+");
            boolean isInboundChain = match.group("hook").matches("input|prerouting");
            // iptables keeps its chains in nftables too, such as "ip filter INPUT". The caller covers those.
            boolean belongsToIptables = chain.matches("ip6? (filter|raw|mangle|security) [A-Z]+");
            if (inbound && table.equals("inet firewalld")) {
                commands.add(firewalldCommand(List.of(traffic), peer));
            } else if (isCustomTable && isInboundChain == inbound && !belongsToIptables) {
                commands.add("sudo nft insert rule " + chain + " " + nftRule(traffic, peer, inbound));
            }
        }
        return commands;
    }

    /** Returns commands that open all ports that the configuration needs, one line for each kind of firewall. */
    static List<String> commandsToOpenAllPorts(HoldfastConfig config) {
        List<RequiredTraffic> required = new ArrayList<>(config.vrrp().specs().stream()
                .map(RequiredTraffic::ofAdvertisements)
                .toList());
        required.addAll(RequiredTraffic.ofAgents(config, address -> !address.isLoopbackAddress()));
        if (config.swarm().enabled()) {
            required.addAll(RequiredTraffic.ofSwarm(ClusterFacts.DEFAULT_OVERLAY_PORT));
        }
        boolean ipv6 = config.vrrp().specs().stream().anyMatch(spec -> spec.family() == IpFamily.IPV6);
        String subnet = Doctor.SUBNET_PLACEHOLDER;
        return List.of(
                firewalldCommand(required, subnet),
                join(required, traffic -> ufwCommand(traffic, subnet, /* inbound= */ true), " && "),
                join(
                        required,
                        traffic -> "sudo nft insert rule inet filter input "
                                + nftRule(traffic, subnet, /* inbound= */ true),
                        " && "),
                join(
                                required,
                                traffic ->
                                        "sudo iptables -I INPUT " + iptablesRule(traffic, subnet, /* inbound= */ true),
                                " && ")
                        + (ipv6 ? "   # repeat with ip6tables" : ""));
    }

    /**
     * Ports are opened only to known hosts, since a rule for any source would open them to the internet. The source of
     * VRRP advertisements can differ from the host's known address, for example if it is link-local.
     */
    private static boolean needsSourceFilter(RequiredTraffic traffic) {
        return !traffic.isVrrp();
    }

    /**
     * Returns a shell loop that calls firewall-cmd once per rule, because it rejects different kinds of rules in one
     * call.
     *
     * <p>Each rule is added to both the runtime and the permanent configuration, so that firewalld need not be
     * reloaded. A reload deletes Docker's iptables rules, and older Docker versions do not restore those of the ingress
     * routing mesh, which leaves published ports unreachable. Moby commit a1f68bf5a6 fixed this with
     * {@code restoreIngressPorts} in libnetwork, which is in Docker 29.0.0 but not in 28.5.2.
     */
    private static String firewalldCommand(List<RequiredTraffic> required, String peer) {
        String rules = join(required, traffic -> firewalldRule(traffic, peer), " ");
        return "for rule in " + rules
                + "; do sudo firewall-cmd \"$rule\" && sudo firewall-cmd --permanent \"$rule\"; done"
                + "   # add --zone if the interface is not in the default zone";
    }

    private static String firewalldRule(RequiredTraffic traffic, String peer) {
        if (needsSourceFilter(traffic)) {
            return "'--add-rich-rule=rule family=%s source address=%s port port=%d protocol=%s accept'"
                    .formatted(peer.contains(":") ? "ipv6" : "ipv4", peer, traffic.port(), traffic.protocolName());
        }
        return "--add-protocol=vrrp";
    }

    private static String ufwCommand(RequiredTraffic traffic, String peer, boolean inbound) {
        String allow = inbound ? "sudo ufw allow " : "sudo ufw allow out ";
        if (traffic.isVrrp()) {
            // Not every version of ufw supports the VRRP protocol, so the rule matches addresses instead.
            String unicastMatch = (inbound ? "from " : "to ") + peer;
            return allow + traffic.group().map(group -> "to " + group).orElse(unicastMatch);
        }
        if (inbound && needsSourceFilter(traffic)) {
            return allow + "from " + peer + " to any port " + traffic.port() + " proto " + traffic.protocolName();
        }
        return allow + traffic.port() + "/" + traffic.protocolName();
    }

    private static String nftRule(RequiredTraffic traffic, String peer, boolean inbound) {
        String source = inbound && needsSourceFilter(traffic) ? nftFamily(peer) + " saddr " + peer + " " : "";
        String match = traffic.isVrrp()
                ? "meta l4proto " + VRRP_PROTOCOL
                : traffic.protocolName() + " dport " + traffic.port();
        return source + match + " accept";
    }

    private static String iptablesRule(RequiredTraffic traffic, String peer, boolean inbound) {
        String source = inbound && needsSourceFilter(traffic) ? "-s " + peer + " " : "";
        String match = traffic.isVrrp() ? VRRP_PROTOCOL : traffic.protocolName() + " --dport " + traffic.port();
        return source + "-p " + match + " -j ACCEPT";
    }

    private static String nftFamily(String address) {
        return address.contains(":") ? "ip6" : "ip";
    }

    private static String join(
            List<RequiredTraffic> required, Function<RequiredTraffic, String> format, String separator) {
        return required.stream().map(format).distinct().collect(Collectors.joining(separator));
    }
}
