package dev.holdfast.agent.whatif;

import com.fasterxml.jackson.databind.JsonNode;
import java.net.InetAddress;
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
import java.util.stream.Stream;

/**
 * Virtual addresses that move together, and the instances on all hosts that can hold them. Instances belong together by their addresses, not by
 * their names or ids.
 *
 * @param addresses without prefix lengths, in numeric order; never empty
 */
// TEMPORARY, until whatif reads the reports.
record SharedAddresses(List<String> addresses, List<Member> members) {

    /** The maximum number of addresses to compare, this host's first. Another host could send any number. */
    private static final int MAX_ADDRESSES = 2048;

    /** IPv4 before IPv6, each in numeric order. Text that is no address comes last. */
    static final Comparator<String> BY_ADDRESS = Comparator.comparing(SharedAddresses::sortKey);

    /**
     * One instance on one host.
     *
     * @param agent one item of the status of all agents
     * @param instance one of that agent's instances
     */
    public record Member(JsonNode agent, JsonNode instance) {

        /** {@return the host's name} */
        public String host() {
            return hostName(agent);
        }

        /** {@return whether the instance is in that VRRP state} */
        public boolean is(String state) {
            return text("state").equals(state);
        }

        /** {@return the priority with the weights of all trackers, 1..255} */
        public int priority() {
            return instance.path("effectivePriority").asInt();
        }

        /** {@return a field of the instance's status} */
        public String text(String field) {
            return instance.path(field).asText();
        }
    }

    /** {@return all addresses in the status of all agents, in numeric order} */
    public static List<SharedAddresses> of(JsonNode cluster) {
        Map<String, List<Member>> byAddress = new HashMap<>();
        for (JsonNode agent : cluster.path("agents")) {
            Set<String> ofThisHost = new HashSet<>();
            for (JsonNode instance : agent.at("/status/instances")) {
                Member member = new Member(agent, instance);
                Stream.of("addresses", "excludedAddresses")
                        .flatMap(list -> instance.path(list).valueStream())
                        .map(vip -> key(vip.asText(), member))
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
                            .map(m -> List.of(m.host(), m.text("name")))
                            .toList();
                    byMembers
                            .computeIfAbsent(instances, _ -> new SharedAddresses(new ArrayList<>(), entry.getValue()))
                            .addresses()
                            .add(entry.getKey());
                });
        return List.copyOf(byMembers.values());
    }

    /** {@return the name of an agent's host, or its address if the name is not known} */
    public static String hostName(JsonNode agent) {
        return agent.path("status")
                .path("node")
                .asText(agent.path("node").asText(agent.path("address").asText()));
    }

    /** {@return the members in that VRRP state} */
    public List<Member> in(String state) {
        return members.stream().filter(member -> member.is(state)).toList();
    }

    /** {@return the BACKUPs with the highest priority; one of them takes over when the MASTER fails} */
    List<Member> next() {
        int highest = in("BACKUP").stream().mapToInt(Member::priority).max().orElse(0);
        return in("BACKUP").stream()
                .filter(member -> member.priority() == highest)
                // Without a secret it does not know the other BACKUPs.
                .filter(member -> member.agent().at("/status/peers/enabled").asBoolean(true))
                .toList();
    }

    /** {@return the address of the MASTER that a BACKUP hears} That MASTER may be a keepalived, or an agent that does not respond. */
    public Optional<String> heardMaster() {
        return in("BACKUP").stream()
                .map(member -> member.instance().at("/master/address").asText())
                .filter(address -> !address.isEmpty())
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
                        ? " (virtual router " + member.instance().path("vrid").asInt() + ")"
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
