package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.cluster.Presence;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.stream.Gatherers;

/**
 * Requests the {@link HostReport} of every other agent over the peer channel, concurrently. An agent that
 * delivers no report gets an entry with the reason.
 */
public final class ClusterStatusCollector {

    /** The timeout of one status request. */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** Above this total of VRRP instances on the other hosts, brief reports are requested in order to save memory. */
    private static final int MAX_INSTANCES_FOR_FULL_STATUS = 300;

    private static final int MAX_HOSTS_FOR_FULL_STATUS = 12;

    private final BiFunction<String, PeerRequest, PeerReply> channel;

    /**
     * Creates a collector.
     *
     * @param channel sends a request to the agent with the given name, and returns the reply
     */
    public ClusterStatusCollector(BiFunction<String, PeerRequest, PeerReply> channel) {
        this.channel = channel;
    }

    /**
     * Returns one entry for each peer, in the same order.
     *
     * @param instances the number of VRRP instances on this host, as an estimate for each peer
     * @param ownServices the services as this host knows them
     */
    List<Agent> collect(
            int instances, Optional<ServiceList> ownServices, List<PeersStatus.Peer> peers, PlannedWork planned) {
        boolean brief =
                peers.size() > MAX_HOSTS_FOR_FULL_STATUS || peers.size() * instances > MAX_INSTANCES_FOR_FULL_STATUS;
        Optional<PeersStatus.Peer> serviceSource = selectServiceSource(ownServices, peers);
        return peers.stream()
                .gather(Gatherers.mapConcurrent(
                        // Ask all peers at once. The limit must be positive even if there are no peers.
                        peers.size() + 1,
                        peer -> requestStatus(
                                peer, new PeerRequest.Status(brief, serviceSource.equals(Optional.of(peer))), planned)))
                .toList();
    }

    /**
     * Selects the one peer that is asked for its list of services. That list can be large, so no peer is asked unless
     * it knows more than this host.
     */
    private static Optional<PeersStatus.Peer> selectServiceSource(
            Optional<ServiceList> ownServices, List<PeersStatus.Peer> peers) {
        if (ownServices.filter(ServiceList::current).isPresent()) {
            return Optional.empty();
        }
        // If this host has an outdated list, only a manager with a leader knows more. If it has no list, any manager's
        // last known list is better than nothing. The states are in order of preference.
        List<SwarmState> preferred = ownServices.isPresent()
                ? List.of(SwarmState.HAS_LEADER)
                : List.of(SwarmState.HAS_LEADER, SwarmState.NO_LEADER, SwarmState.ELECTING, SwarmState.DOCKER_DOWN);
        return preferred.stream()
                .flatMap(state -> peers.stream()
                        .filter(peer -> peer.connected()
                                && peer.isReporting()
                                && peer.swarmState().equals(Optional.of(state))))
                .findFirst();
    }

    private Agent requestStatus(PeersStatus.Peer peer, PeerRequest request, PlannedWork planned) {
        if (!peer.connected() || peer.name().isEmpty()) {
            return Presence.withoutReport(
                    peer, peer.connectionError().orElse("not connected yet"), planned, Instant.now());
        }
        String name = peer.name().get();
        PeerReply reply = channel.apply(name, request);
        if (!(reply instanceof PeerReply.Status(PeerReply.Document document, long peerEpochSecond))) {
            String why = reply instanceof PeerReply.NoAnswer(String error) ? error : reply.describeFailure();
            return Presence.withoutReport(peer, why, planned, Instant.now());
        }
        // The skew is later added to an Instant, which would throw if a peer reported an absurd time.
        long skewSeconds =
                Math.clamp(peerEpochSecond - Instant.now().getEpochSecond(), -Integer.MAX_VALUE, Integer.MAX_VALUE);
        try {
            return Agent.responding(peer.host(), ReportCodec.readPeerReport(name, document.json()), skewSeconds);
        } catch (IOException e) {
            return Agent.unreachable(peer.host(), peer.name(), "its status cannot be parsed")
                    .withUnreachableReason(UnreachableReason.NOT_UNDERSTOOD);
        }
    }
}
