package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Shows that this host's node is not in the Swarm of the other hosts, for example because an installer has run
 * {@code docker swarm leave} and {@code docker swarm init}.
 *
 * <p>The cluster's Swarm is the one with the most agents. In a tie, it is the one that this host has left. No host is
 * singled out if the others are in several Swarms themselves, as when each runs its own, or if that Swarm's
 * managers are all lost.
 *
 * @param managers the latest reports of the agents that know the ID of the cluster's Swarm; never empty
 */
public record DifferentSwarm(List<Heartbeat> managers) {
    /** Long enough for an election, including a poll that Docker blocks. */
    private static final Duration ELECTION_TIME = Duration.ofMinutes(1);

    /** Returns empty if this host is in the cluster's Swarm or in none, or if the reports do not tell. */
    public static Optional<DifferentSwarm> detect(World world) {
        // Old reports count too, so that the loss of a host cannot shift the majority.
        List<Heartbeat> peers = world.peers().all().stream()
                .filter(peer -> world.peers().isMember(peer.name()))
                .map(KnownPeers.Peer::report)
                .filter(peer ->
                        peer.nodeId().isPresent() || peer.swarm().clusterId().isPresent())
                .toList();
        // Docker does not tell a worker the ID of its Swarm, but the agents of its managers do.
        Optional<String> ownId = world.clusterId()
                .or(() -> clusterIds(peers.stream().filter(peer -> isOwnManager(peer, world)))
                        .findFirst());
        List<Heartbeat> managers = peers.stream()
                .filter(peer -> peer.swarm().clusterId().isPresent()
                        && !peer.swarm().clusterId().equals(ownId))
                .toList();
        if (clusterIds(managers.stream()).count() != 1
                || managers.stream().noneMatch(world.peerReports(ELECTION_TIME)::contains)
                || (ownId.isEmpty() && !followsStrangers(peers, world))) {
            return Optional.empty();
        }
        // Only the leader's list shows to which Swarm a worker belongs.
        List<Heartbeat> placed = peers.stream()
                .filter(peer -> world.hasLeader() || peer.swarm().clusterId().isPresent())
                .toList();
        long outside = placed.stream()
                .filter(peer -> managers.contains(peer)
                        || (peer.swarm().clusterId().isEmpty()
                                && peer.nodeId().flatMap(world::node).isEmpty()))
                .count();
        long inside = 1 + placed.size() - outside;
        boolean hasLeftThem = managers.stream()
                .flatMap(peer -> peer.nodeId().stream())
                .anyMatch(world.persistentState().nodeRoles().byNodeId()::containsKey);
        return outside > inside || (outside == inside && hasLeftThem)
                ? Optional.of(new DifferentSwarm(managers))
                : Optional.empty();
    }

    /**
     * Returns whether this host should leave the VIPs to the cluster's Swarm. It should not if that Swarm is broken,
     * because the operator may be replacing it, starting with this host.
     */
    public static boolean shouldYieldVips(World world) {
        return detect(world).stream()
                .flatMap(different -> different.managers.stream())
                .filter(world.peerReports(ELECTION_TIME)::contains)
                .anyMatch(manager -> manager.seesLeader()
                        || (manager.runsWithoutLeader() && manager.swarm().stateMillis() < ELECTION_TIME.toMillis()));
    }

    private static Stream<String> clusterIds(Stream<Heartbeat> peers) {
        return peers.flatMap(peer -> peer.swarm().clusterId().stream()).distinct();
    }

    /** Returns whether this node is a worker whose managers are known to run outside the cluster. */
    private static boolean followsStrangers(List<Heartbeat> peers, World world) {
        return world.docker().is(SwarmState.WORKER)
                && !world.managers().isEmpty()
                && peers.stream()
                        .allMatch(peer -> peer.nodeId().isPresent()
                                && !isOwnManager(peer, world)
                                && !hasAddressOfManager(peer, world));
    }

    private static boolean isOwnManager(Heartbeat peer, World world) {
        return world.managers().stream().map(Manager::id).anyMatch(peer::isFromNode);
    }

    /** A node that is joining only knows the address of its manager. */
    private static boolean hasAddressOfManager(Heartbeat peer, World world) {
        return Manager.endpoints(world.managers())
                .map(Endpoint::host)
                .anyMatch(address -> peer.swarm().nodeAddress().equals(Optional.of(address)));
    }
}
