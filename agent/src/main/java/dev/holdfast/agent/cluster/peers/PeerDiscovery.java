package dev.holdfast.agent.cluster.peers;

import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.MemberList;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the addresses at which other agents may run, and connects the peer channel to them. The addresses come from
 * the {@link MemberList}, the configured seeds, the Swarm's nodes, and the other hosts that take part in VRRP
 * ("routers"). Each run also triggers {@link MemberListUpkeep}, which needs the routers and may change the list.
 *
 * <p>{@link PeerMessenger}'s background thread calls {@link #runIfDue} in each round, about once a second. Other
 * threads may only call {@link #addresses}.
 */
final class PeerDiscovery {
    /**
     * While nothing changes, discovery runs only every few rounds. It lists all network interfaces, and a Docker
     * host has one for each container.
     */
    private static final int STABLE_ROUNDS_PER_DISCOVERY = 5;

    private final Supplier<Heartbeat> localReport;
    private final Supplier<Set<InetAddress>> hostAddresses;
    private final Supplier<Set<InetAddress>> swarmAddresses;
    private final Membership membership;
    private final PeerReports reports;
    private final LocalMember host;
    private final MemberListUpkeep upkeep;
    private volatile PeerAddresses peerAddresses = PeerAddresses.EMPTY;

    private @Nullable DiscoveryInputs lastDiscoveryInputs;

    private long stableRounds;

    /** The state that is cheap to read in each round. A change in it triggers discovery. */
    private record DiscoveryInputs(PeerSettings settings, MemberList list, List<PeerState> peers) {
        boolean isFullyConnected() {
            return !peers.isEmpty() && peers.stream().allMatch(PeerState::connected);
        }
    }

    PeerDiscovery(
            Supplier<Heartbeat> localReport,
            Supplier<Set<InetAddress>> hostAddresses,
            Supplier<Set<InetAddress>> swarmAddresses,
            Membership membership,
            PeerReports reports,
            LocalMember host) {
        this.localReport = localReport;
        this.hostAddresses = hostAddresses;
        this.swarmAddresses = swarmAddresses;
        this.membership = membership;
        this.reports = reports;
        this.host = host;
        this.upkeep = new MemberListUpkeep(membership, reports, host);
    }

    /** Returns the result of the latest discovery. */
    PeerAddresses addresses() {
        return peerAddresses;
    }

    void clearAddresses() {
        peerAddresses = PeerAddresses.EMPTY;
    }

    /** Runs discovery and connects the channel to the addresses found, unless this round can be skipped. */
    void runIfDue(PeerSettings settings, PeerChannel channel, List<PeerState> states) {
        DiscoveryInputs inputs = new DiscoveryInputs(settings, membership.list(), states);
        boolean stable = inputs.isFullyConnected() && inputs.equals(lastDiscoveryInputs);
        if (stable) {
            stableRounds++;
            if (stableRounds % STABLE_ROUNDS_PER_DISCOVERY != 0) {
                return;
            }
        }
        limitStoredReports(states);
        discoverPeers(settings, states, findConnectedMembers(settings, channel, states));
        channel.connect(peerAddresses.allAddresses());
        lastDiscoveryInputs = inputs;
    }

    /** If the store of reports is full, drops those of agents that this host has not contacted itself. */
    private void limitStoredReports(List<PeerState> states) {
        Set<String> contactedAgents =
                states.stream().map(PeerState::name).flatMap(Optional::stream).collect(Collectors.toSet());
        reports.evictUnexpectedIfFull(contactedAgents);
    }

    /**
     * Returns the addresses at which members are connected, whether or not the member list has them. This matters after
     * a host was cloned: the clone has the same name, and so overwrites the original host's addresses in the list. The
     * original can only correct its entry if the other agents keep contacting it.
     */
    private Set<InetAddress> findConnectedMembers(PeerSettings settings, PeerChannel channel, List<PeerState> states) {
        Set<InetAddress> addresses = new HashSet<>();
        for (PeerState state : states) {
            if (state.connected()
                    && state.name().filter(membership.list()::hasMember).isPresent()) {
                addresses.add(state.address().getAddress());
            }
        }
        // Keep contacting all hosts that share a name, since the member list has room for only one of them.
        channel.duplicateNames().values().forEach(addresses::addAll);
        addresses.removeAll(settings.virtualAddresses());
        return addresses;
    }

    private void discoverPeers(PeerSettings settings, List<PeerState> states, Set<InetAddress> connectedMembers) {
        Set<InetAddress> localAddresses = hostAddresses.get();
        int port = settings.config().listen().getPort();
        Set<InetAddress> candidates = findOtherSwarmNodes(settings, port);
        Set<InetAddress> routers = findOtherRouters(settings, localAddresses);
        candidates.addAll(routers);
        candidates.addAll(connectedMembers);

        upkeep.run(settings, PeerState.connectedNames(states), routers);

        Predicate<InetSocketAddress> isLocal =
                address -> address.getPort() == port && localAddresses.contains(address.getAddress());
        peerAddresses = PeerAddresses.of(settings.config(), settings.node(), membership.list(), candidates, isLocal);
    }

    private Set<InetAddress> findOtherSwarmNodes(PeerSettings settings, int port) {
        Set<InetAddress> nodes = new HashSet<>(swarmAddresses.get());
        nodes.removeAll(settings.virtualAddresses());
        // Behind NAT, this host's own Swarm address is not among its local addresses, so it is removed explicitly.
        Optional<InetAddress> ownAddress = localReport
                .get()
                .swarm()
                .nodeAddress()
                .flatMap(address -> Endpoint.parse(address, port))
                .flatMap(Endpoint::address);
        ownAddress.ifPresent(nodes::remove);
        return nodes;
    }

    /** Returns the other hosts that are known to take part in VRRP. */
    private Set<InetAddress> findOtherRouters(PeerSettings settings, Set<InetAddress> localAddresses) {
        Set<InetAddress> routers = new HashSet<>(host.masters());
        boolean knowsNoOtherHost = membership.list().entries().size() < 2;
        if (knowsNoOtherHost) {
            // A MASTER that has lost its member list knows no other MASTER, so it can only find the other hosts through
            // their signed advertisements.
            routers.addAll(host.signers());
        }
        routers.addAll(settings.unicastPeers());
        routers.removeAll(localAddresses);
        routers.removeAll(settings.virtualAddresses());
        return routers;
    }
}
