package dev.holdfast.agent.cluster.peers;

import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The addresses at which {@link PeerMessenger} connects to other agents. Only members of the cluster count
 * towards its size; agents that were merely discovered are contacted, but not counted.
 *
 * @param memberAddresses the addresses of the other members
 * @param discoveredAddresses other addresses where an agent may run: seeds, Swarm nodes and VRRP routers
 * @param clusterSize the number of members, including this agent
 * @param otherMembers the members other than this agent
 */
record PeerAddresses(
        Set<InetSocketAddress> memberAddresses,
        Set<InetSocketAddress> discoveredAddresses,
        int clusterSize,
        List<Member> otherMembers) {
    static final PeerAddresses EMPTY = new PeerAddresses(Set.of(), Set.of(), 0, List.of());

    PeerAddresses {
        memberAddresses = Set.copyOf(memberAddresses);
        discoveredAddresses = Set.copyOf(discoveredAddresses);
    }

    /**
     * Computes the addresses from the member list and from discovery.
     *
     * @param localName this agent's name
     * @param candidates the addresses of Swarm nodes and VRRP routers
     * @param isSelf tests whether an address is this agent's own
     */
    static PeerAddresses of(
            PeersConfig config,
            String localName,
            MemberList list,
            Collection<InetAddress> candidates,
            Predicate<InetSocketAddress> isSelf) {
        int port = config.listen().getPort();
        List<Member> members = list.members().stream()
                .filter(member -> !member.name().equals(localName))
                .toList();
        List<InetSocketAddress> memberEndpoints = members.stream()
                .flatMap(member -> member.details().endpoints().stream())
                .toList();
        Set<InetSocketAddress> memberAddresses = new LinkedHashSet<>(memberEndpoints);
        memberAddresses.removeIf(isSelf);
        Set<InetSocketAddress> discovered = new LinkedHashSet<>();
        // Seeds are only used to find the first member, because their configured addresses may be out of date.
        if (members.isEmpty()) {
            discovered.addAll(config.seeds());
        }
        discovered.addAll(withPort(candidates, port));
        Set<InetAddress> memberHosts =
                memberAddresses.stream().map(InetSocketAddress::getAddress).collect(Collectors.toSet());
        discovered.removeIf(isSelf);
        discovered.removeIf(address -> list.isForgottenAddress(address.getAddress()));
        discovered.removeIf(address -> memberHosts.contains(address.getAddress()));
        // This agent counts itself even if it is not in the list yet.
        return new PeerAddresses(memberAddresses, discovered, members.size() + 1, members);
    }

    /** Returns all addresses to connect to. */
    Set<InetSocketAddress> allAddresses() {
        Set<InetSocketAddress> addresses = new LinkedHashSet<>(memberAddresses);
        addresses.addAll(discoveredAddresses);
        return addresses;
    }

    private static List<InetSocketAddress> withPort(Collection<InetAddress> addresses, int port) {
        return addresses.stream()
                .distinct()
                .map(address -> new InetSocketAddress(address, port))
                .toList();
    }

    /** Returns the name of the member that listens at this address, if any. */
    Optional<String> findMemberName(InetSocketAddress address) {
        return otherMembers.stream()
                .filter(member -> member.details().port() == address.getPort()
                        && member.details().hasAddress(address.getAddress()))
                .map(Member::name)
                .findFirst();
    }
}
