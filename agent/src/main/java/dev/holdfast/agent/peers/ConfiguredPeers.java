package dev.holdfast.agent.peers;

import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The addresses of the other agents, and the number of agents. All agents must get the same number, so it comes only
 * from the configuration, never from discovery.
 *
 * @param counting the other agents that count for a majority
 * @param found other possible agents, which can be asked but do not count
 * @param configured how many agents count, this one included; 0 if the configuration names nobody
 * @param own this agent's address in the configuration; empty if it is not listed
 */
record ConfiguredPeers(
        Set<InetSocketAddress> counting,
        Set<InetSocketAddress> found,
        int configured,
        Optional<InetSocketAddress> own) {
    static final ConfiguredPeers EMPTY = new ConfiguredPeers(Set.of(), Set.of(), 0, Optional.empty());

    ConfiguredPeers {
        counting = Set.copyOf(counting);
        found = Set.copyOf(found);
    }

    /**
     * Works out which agents count and which can only be asked.
     *
     * @param unicastPeers of all instances
     * @param others addresses that the Swarm names
     * @param isSelf whether this agent listens at an address
     */
    static ConfiguredPeers of(
            PeersConfig config,
            Collection<InetAddress> unicastPeers,
            Collection<InetAddress> others,
            Predicate<InetSocketAddress> isSelf) {
        int port = config.listen().getPort();
        Collection<InetSocketAddress> named =
                config.agents().isEmpty() ? withPort(oneFamily(unicastPeers), port) : config.agents();
        Set<InetSocketAddress> counting = new LinkedHashSet<>(named);
        counting.removeIf(isSelf);
        Set<InetSocketAddress> found = new LinkedHashSet<>(withPort(unicastPeers, port));
        found.addAll(withPort(others, port));
        found.removeIf(address -> isSelf.test(address)
                || counting.stream().anyMatch(one -> one.getAddress().equals(address.getAddress())));
        // This agent counts itself even if it is not listed. Too high a count is safe; too low a count is not.
        return new ConfiguredPeers(
                counting,
                found,
                named.isEmpty() ? 0 : counting.size() + 1,
                named.stream().filter(isSelf).findFirst());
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

    /** A host that is a peer of an IPv4 instance and of an IPv6 one must not count twice. */
    private static List<InetAddress> oneFamily(Collection<InetAddress> addresses) {
        List<InetAddress> ipv4 = new ArrayList<>(addresses);
        ipv4.removeIf(address -> !(address instanceof java.net.Inet4Address));
        return ipv4.isEmpty() ? List.copyOf(addresses) : ipv4;
    }
}
