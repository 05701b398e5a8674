package dev.holdfast.swarm.core.address;

import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.services.NetworkCheck;
import dev.holdfast.swarm.core.services.ServiceCheckSchedule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Compares this host with its peers by the nodes that its Docker daemon gossips with, for {@link AddressPolicy}. A
 * proxy on a node outside the gossip accepts connections, but cannot find the tasks on other nodes.
 */
final class GossipRanking {

    /** A list of peers counts once two polls this far apart agree, because a daemon that starts lists only itself. */
    private static final Duration CONFIRMATION_TIME = Duration.ofSeconds(4);

    private static final Duration FAST_INTERVAL = Duration.ofSeconds(5);

    /** The interval on a host that owns a VIP. */
    private static final Duration HOLDER_INTERVAL = Duration.ofSeconds(15);

    private static final Query.ListGossipPeers QUERY = new Query.ListGossipPeers();

    private GossipRanking() {}

    /** Shortens the interval that the service checks use, if the result may move a VIP. */
    static Optional<PollRequest> pollRequest(World world) {
        if (!ServiceCheckSchedule.checksGossip(world)
                || world.addressTracking().overlayPort().isEmpty()) {
            return Optional.empty();
        }
        if (!isConfirmed(world)) {
            return Optional.of(new PollRequest(QUERY, FAST_INTERVAL));
        }
        boolean ownsVip = world.addressTracking().routers().stream()
                .anyMatch(router -> router.role() == AddressReport.ElectionRole.HOLDER);
        return ownsVip ? Optional.of(new PollRequest(QUERY, HOLDER_INTERVAL)) : Optional.empty();
    }

    private static boolean isConfirmed(World world) {
        return world.queryResults()
                .get(QUERY)
                .filter(result -> result.wasUnchangedFor(CONFIRMATION_TIME))
                .isPresent();
    }

    /**
     * Returns the peers to report, which are none if this node's overlay networks are down. They are unknown during a
     * recovery or a quarantine, when the side with fewer nodes may be the one that runs the services.
     */
    static Optional<Set<String>> localPeers(World world) {
        if (world.addressTracking().overlayPort().isEmpty()
                || world.quarantine().phase() == Quarantine.Phase.ACTIVE
                || Recovery.isHealing(world)) {
            return Optional.empty();
        }
        if (NetworkCheck.isOwnOverlayDown(world)) {
            return Optional.of(Set.of());
        }
        if (world.result(QUERY).isPresent() && !isConfirmed(world)) {
            return world.addressTracking().report().gossipPeers();
        }
        // Docker lists no peers in a Swarm without an ingress network.
        return world.successfulResult(QUERY).filter(peers -> !peers.isEmpty());
    }

    /** Returns whether all replicas on overlay networks are known to run here, so that only this host can reach them. */
    static boolean runsAllBackends(World world) {
        List<SwarmTask> backends = world.workload().stream()
                .flatMap(workload -> workload.tasks().stream())
                .filter(task -> task.isRunning() && task.onOverlay() && task.slot() > 0)
                .toList();
        return !backends.isEmpty()
                && backends.stream()
                        .allMatch(task -> task.nodeId().filter(world::isOwnNode).isPresent());
    }

    /**
     * Returns whether a peer gossips with more nodes that this host lacks than this host does in all. The peer's list
     * may be outdated, so one lost node or an even split is not enough.
     */
    static boolean isBetter(Optional<Set<String>> peer, Optional<Set<String>> own) {
        if (peer.isEmpty() || own.isEmpty()) {
            return false;
        }
        return peer.get().stream()
                        .filter(address -> !own.get().contains(address))
                        .count()
                > own.get().size();
    }
}
