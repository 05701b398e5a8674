package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.VrrpReport;
import dev.holdfast.vrrp.election.VrrpState;
import java.net.InetAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * A group of VIPs that fail over together, with the VRRP instances on all hosts that can own them. Instances are
 * matched by their addresses rather than by name or router ID, so that misconfigured hosts are still compared with each
 * other.
 *
 * @param addresses the addresses without prefix lengths, in numeric order; never empty
 * @param members the instances that are configured for these addresses, at most one for each host
 */
public record AddressGroup(List<String> addresses, List<Member> members) {

    /**
     * Bounds the number of addresses, because the reports of other hosts are untrusted. This host's are read first.
     */
    private static final int MAX_ADDRESSES = 2048;

    /** Sorts IPv4 before IPv6, each in numeric order. Strings that are not addresses come last. */
    public static final Comparator<String> BY_ADDRESS = Comparator.comparing(AddressGroup::sortKey);

    /** One VRRP instance on one host. */
    public record Member(ClusterReport.Agent agent, InstanceReport instance) {
        public String host() {
            return agent.name();
        }

        /** Returns the effective priority, including the weights of all trackers, from 1 to 255. */
        public int priority() {
            return instance.effectivePriority();
        }

        /** Returns when the instance entered its state, converted to this host's clock. */
        public Instant since() {
            return instance.since().minusSeconds(agent.clockSkewSeconds());
        }
    }

    /** Groups the VIPs in the agents' reports. The groups are sorted by their first address. */
    public static List<AddressGroup> of(List<ClusterReport.Agent> agents) {
        record MemberId(String host, String instance) {}

        // Addresses with exactly the same members form a group.
        Map<String, List<Member>> byAddress = membersByAddress(agents);
        Map<List<MemberId>, AddressGroup> groups = new LinkedHashMap<>();
        for (String address : byAddress.keySet().stream().sorted(BY_ADDRESS).toList()) {
            List<Member> members = byAddress.getOrDefault(address, List.of());
            List<MemberId> ids = members.stream()
                    .map(member -> new MemberId(member.host(), member.instance().name()))
                    .toList();
            groups.computeIfAbsent(ids, _ -> new AddressGroup(new ArrayList<>(), members))
                    .addresses()
                    .add(address);
        }
        return List.copyOf(groups.values());
    }

    private static Map<String, List<Member>> membersByAddress(List<ClusterReport.Agent> agents) {
        Map<String, List<Member>> byAddress = new HashMap<>();
        for (ClusterReport.Agent agent : agents) {
            Set<String> addressesOfAgent = new HashSet<>();
            for (InstanceReport instance : agent.instances()) {
                Member member = new Member(agent, instance);
                List<String> vips = new ArrayList<>(instance.vips().addresses());
                vips.addAll(instance.vips().excludedAddresses());
                for (String vip : vips) {
                    String address = normalize(vip, member);
                    boolean withinLimit = byAddress.size() < MAX_ADDRESSES || byAddress.containsKey(address);
                    if (withinLimit && !addressesOfAgent.contains(address)) {
                        addressesOfAgent.add(address);
                        byAddress
                                .computeIfAbsent(address, _ -> new ArrayList<>())
                                .add(member);
                    }
                }
            }
        }
        return byAddress;
    }

    public List<Member> membersIn(VrrpState state) {
        return membersWhere(instance -> instance.state() == state);
    }

    List<Member> membersWhere(Predicate<InstanceReport> condition) {
        return members.stream()
                .filter(member -> condition.test(member.instance()))
                .toList();
    }

    /**
     * Returns the BACKUPs that would take over if the MASTER failed. There are several only if their priorities are
     * equal.
     */
    public List<Member> successors() {
        return elect(membersIn(VrrpState.BACKUP), Member::priority).stream()
                // An agent without a peer channel cannot know whether another BACKUP has a higher priority.
                .filter(member -> !member.agent().lacksPeerChannel())
                .toList();
    }

    /** Returns the candidates that win an election with the given priorities; several if these are equal. */
    public static List<Member> elect(List<Member> candidates, ToIntFunction<Member> priority) {
        int highest = candidates.stream().mapToInt(priority).max().orElse(0);
        return candidates.stream()
                .filter(member -> priority.applyAsInt(member) == highest)
                .toList();
    }

    /**
     * Returns the address of the MASTER whose advertisements a BACKUP receives. That MASTER need not be a member: it
     * may be a keepalived, or an agent that does not respond.
     */
    public Optional<String> advertisingMaster() {
        return membersIn(VrrpState.BACKUP).stream()
                .flatMap(member -> member.instance().master().stream())
                .map(InstanceReport.Master::address)
                .findFirst();
    }

    /** Returns a short description of the addresses, for example "10.0.0.70 and 2 more". */
    public String describe() {
        return VrrpReport.summarize(addresses);
    }

    /**
     * Strips the prefix length. A link-local address gets the router ID appended, because it is unique only per link.
     */
    private static String normalize(String vip, Member member) {
        int slash = vip.indexOf('/');
        String address = slash < 0 ? vip : vip.substring(0, slash);
        if (address.startsWith("fe80")) {
            return address + " (virtual router " + member.instance().config().vrid() + ")";
        }
        return address;
    }

    private static String sortKey(String address) {
        try {
            byte[] bytes = InetAddress.ofLiteral(address).getAddress();
            return (bytes.length == 4 ? "4 " : "6 ") + HexFormat.of().formatHex(bytes);
        } catch (IllegalArgumentException e) {
            return "? " + address;
        }
    }
}
