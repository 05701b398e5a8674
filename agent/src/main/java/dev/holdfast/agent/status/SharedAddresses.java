package dev.holdfast.agent.status;

import dev.holdfast.vrrp.fsm.VrrpState;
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
import java.util.stream.Stream;

/**
 * Virtual addresses that move together, and the instances on all hosts that can hold them. Instances belong together by their addresses, not by
 * their names or ids.
 *
 * @param addresses without prefix lengths, in numeric order; never empty
 */
public record SharedAddresses(List<String> addresses, List<Member> members) {

    /** The maximum number of addresses to compare, this host's first. Another host could send any number. */
    private static final int MAX_ADDRESSES = 2048;

    /** IPv4 before IPv6, each in numeric order. Text that is no address comes last. */
    static final Comparator<String> BY_ADDRESS = Comparator.comparing(SharedAddresses::sortKey);

    /** One instance on one host. */
    public record Member(ClusterReport.Agent agent, HostReport.Instance instance) {
        public String host() {
            return agent.name();
        }

        /** {@return the priority with the weights of all trackers, 1..255} */
        public int priority() {
            return instance.effectivePriority();
        }

        /** {@return when it entered its state, by this host's clock} */
        Instant since() {
            return instance.since().minusSeconds(agent.clockSkewSeconds());
        }
    }

    /** {@return all addresses in the status of all agents, in numeric order} */
    public static List<SharedAddresses> of(List<ClusterReport.Agent> agents) {
        Map<String, List<Member>> byAddress = new HashMap<>();
        for (ClusterReport.Agent agent : agents) {
            Set<String> ofThisHost = new HashSet<>();
            for (HostReport.Instance instance : agent.instances()) {
                Member member = new Member(agent, instance);
                Stream.concat(instance.addresses().stream(), instance.excludedAddresses().stream())
                        .map(vip -> key(vip, member))
                        .filter(vip -> byAddress.size() < MAX_ADDRESSES || byAddress.containsKey(vip))
                        .filter(ofThisHost::add)
                        .forEach(vip -> byAddress
                                .computeIfAbsent(vip, _ -> new ArrayList<>())
                                .add(member));
            }
        }
        Map<List<List<String>>, SharedAddresses> byMembers = new LinkedHashMap<>();
        byAddress.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(BY_ADDRESS))
                .forEach(entry -> {
                    List<List<String>> instances = entry.getValue().stream()
                            .map(m -> List.of(m.host(), m.instance().name()))
                            .toList();
                    byMembers
                            .computeIfAbsent(instances, _ -> new SharedAddresses(new ArrayList<>(), entry.getValue()))
                            .addresses()
                            .add(entry.getKey());
                });
        return List.copyOf(byMembers.values());
    }

    /** {@return the members in that VRRP state} */
    public List<Member> in(VrrpState state) {
        return where(instance -> instance.state() == state);
    }

    List<Member> where(Predicate<HostReport.Instance> test) {
        return members.stream().filter(member -> test.test(member.instance())).toList();
    }

    /** {@return the BACKUPs with the highest priority; one of them takes over when the MASTER fails} */
    List<Member> next() {
        int highest =
                in(VrrpState.BACKUP).stream().mapToInt(Member::priority).max().orElse(0);
        return in(VrrpState.BACKUP).stream()
                .filter(member -> member.priority() == highest)
                // Without a token it does not know the other BACKUPs.
                .filter(member -> !member.agent().hasNoChannel())
                .toList();
    }

    /** {@return the address of the MASTER that a BACKUP hears} That MASTER may be a keepalived, or an agent that does not respond. */
    public Optional<String> heardMaster() {
        return in(VrrpState.BACKUP).stream()
                .flatMap(member -> Stream.ofNullable(member.instance().master()))
                .map(HostReport.Master::address)
                .findFirst();
    }

    /** {@return the addresses in a few words, for example "10.0.0.70 and 2 more"} */
    public String text() {
        return summarize(addresses);
    }

    static String summarize(List<String> addresses) {
        return addresses.getFirst() + (addresses.size() == 1 ? "" : " and " + (addresses.size() - 1) + " more");
    }

    /** Two links may use the same link-local address. */
    private static String key(String vip, Member member) {
        int slash = vip.indexOf('/');
        return (slash < 0 ? vip : vip.substring(0, slash))
                + (vip.startsWith("fe80")
                        ? " (virtual router " + member.instance().vrid() + ")"
                        : "");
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
