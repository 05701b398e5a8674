package dev.holdfast.agent.peers;

import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The addresses of the other agents, and the number of agents. Only members count.
 *
 * @param counting the other agents that are members
 * @param found other possible agents, which can be asked but do not count
 * @param configured how many agents count, this one included
 * @param members the other members
 */
record ConfiguredPeers(
        Set<InetSocketAddress> counting, Set<InetSocketAddress> found, int configured, List<Member> members) {
    static final ConfiguredPeers EMPTY = new ConfiguredPeers(Set.of(), Set.of(), 0, List.of());

    ConfiguredPeers {
        counting = Set.copyOf(counting);
        found = Set.copyOf(found);
    }

    /**
     * Works out which agents count and which can only be asked.
     *
     * @param self this agent's name
     * @param others addresses that the Swarm or VRRP names
     * @param isSelf whether this agent listens at an address
     */
    static ConfiguredPeers of(
            PeersConfig config,
            String self,
            MemberList list,
            Collection<InetAddress> others,
            Predicate<InetSocketAddress> isSelf) {
        int port = config.listen().getPort();
        List<Member> members = list.members().stream()
                .filter(member -> !member.name().equals(self))
                .toList();
        List<InetSocketAddress> ofMembers = members.stream()
                .flatMap(member -> member.details().endpoints().stream())
                .toList();
        Set<InetSocketAddress> counting = new LinkedHashSet<>(ofMembers);
        counting.removeIf(isSelf);
        Set<InetSocketAddress> found = new LinkedHashSet<>();
        // A seed may have another address by now. It is only needed to find the others.
        if (members.isEmpty()) {
            found.addAll(config.seeds());
        }
        found.addAll(withPort(others, port));
        found.removeIf(address -> isSelf.test(address)
                || list.forgot(address.getAddress())
                || counting.stream().anyMatch(one -> one.getAddress().equals(address.getAddress())));
        // This agent counts itself even if it is not listed. Too high a count is safe; too low a count is not.
        return new ConfiguredPeers(counting, found, members.size() + 1, members);
    }

    /** {@return all addresses to connect to} */
    Set<InetSocketAddress> all() {
        Set<InetSocketAddress> all = new LinkedHashSet<>(counting);
        all.addAll(found);
        return all;
    }

    private static List<InetSocketAddress> withPort(Collection<InetAddress> addresses, int port) {
        return addresses.stream()
                .distinct()
                .map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    /** {@return the name of the member at an address; empty if there is none} */
    String nameAt(InetSocketAddress address) {
        return members.stream()
                .filter(member -> member.details().port() == address.getPort()
                        && member.details().has(address.getAddress()))
                .map(Member::name)
                .findFirst()
                .orElse("");
    }
}
