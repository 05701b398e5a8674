package dev.holdfast.agent.cluster.peers;

import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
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
 * Finds the addresses at which other agents may run, and keeps this host's own entry in the {@link MemberList} up
 * to date. The addresses come from the member list, the configured seeds, the Swarm's nodes, and the other hosts
 * that take part in VRRP ("routers").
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

    private final Supplier<AgentReport> localReport;
    private final Supplier<Set<InetAddress>> hostAddresses;
    private final Supplier<Set<InetAddress>> swarmAddresses;
    private final Membership membership;
    private final PeerReports reports;
    private final LocalMember host;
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
            Supplier<AgentReport> localReport,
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
        discoverPeers(settings, states);
        channel.connect(peerAddresses.allAddresses());
        lastDiscoveryInputs = inputs;
    }

    /** Updates the members and the addresses to connect to, from the interfaces, the routers and the Swarm. */
    private void discoverPeers(PeerSettings settings, List<PeerState> states) {
        Set<String> contactedAgents =
                states.stream().map(PeerState::name).flatMap(Optional::stream).collect(Collectors.toSet());
        reports.evictUnexpectedIfFull(contactedAgents);

        Set<InetAddress> localAddresses = hostAddresses.get();
        int port = settings.config().listen().getPort();
        Set<InetAddress> candidates = new HashSet<>(swarmAddresses.get());
        candidates.removeAll(settings.virtualAddresses());
        Predicate<InetSocketAddress> isLocal =
                address -> address.getPort() == port && localAddresses.contains(address.getAddress());
        // Behind NAT, this host's own Swarm address is not among its local addresses.
        Endpoint.parse(localReport.get().swarm().nodeAddress(), port)
                .flatMap(Endpoint::address)
                .ifPresent(candidates::remove);
        Set<InetAddress> routers = findOtherRouters(settings, localAddresses);
        candidates.addAll(routers);
        updateMembers(settings, PeerState.connectedNames(states), routers);
        peerAddresses = PeerAddresses.of(settings.config(), settings.node(), membership.list(), candidates, isLocal);
    }

    /** Returns the other hosts that are known to take part in VRRP. */
    private Set<InetAddress> findOtherRouters(PeerSettings settings, Set<InetAddress> localAddresses) {
        Set<InetAddress> routers = new HashSet<>(host.masters());
        boolean knowsNoOtherHost = membership.list().entries().size() < 2;
        if (knowsNoOtherHost) {
            // A MASTER that has lost its member list knows no other MASTER, so signed adverts are its only lead.
            routers.addAll(host.signers());
        }
        routers.addAll(settings.unicastPeers());
        routers.removeAll(localAddresses);
        routers.removeAll(settings.virtualAddresses());
        return routers;
    }

    /** Applies the member list to VRRP, updates this host's entry, and drops the reports of removed members. */
    private void updateMembers(PeerSettings settings, Set<String> connected, Set<InetAddress> routers) {
        Set<InetAddress> seeds = settings.config().seeds().stream()
                .map(InetSocketAddress::getAddress)
                .collect(Collectors.toSet());
        MemberList before = membership.list();
        // A host that has lost its state folder no longer knows that the cluster signs adverts. It must resume
        // signing, or the other hosts would reject its adverts and there would be two MASTERs.
        boolean missedSigning =
                before.signing() == MemberList.Signing.OFF && !host.signers().isEmpty();
        MemberList withSigning = missedSigning ? before.advanceSigningTo(MemberList.Signing.STARTED) : before;
        membership.updateLocalEntry(
                new Membership.NetworkView(settings.node(), connected, routers, seeds),
                host.applyMemberList(before),
                ClusterAdverts.signingStage(settings.config(), withSigning));
        host.initialAlertUrl().ifPresent(url -> membership.setIfAbsent(SettingKey.ALERTS, url.toString()));
        before.entries().stream()
                .filter(entry -> !entry.isMember())
                .map(Member::name)
                .forEach(reports::forget);
    }
}
