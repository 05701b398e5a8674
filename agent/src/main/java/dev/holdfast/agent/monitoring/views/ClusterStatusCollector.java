package dev.holdfast.agent.monitoring.views;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.monitoring.status.PlannedWork;
import dev.holdfast.agent.monitoring.status.Presence;
import dev.holdfast.agent.monitoring.status.ReportCodec;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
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
    private final Predicate<String> hasRun;

    /**
     * Creates a collector.
     *
     * @param channel sends a request to the agent with the given name, and returns the reply
     * @param hasRun tests whether the agent with the given name has ever run, according to the history
     */
    public ClusterStatusCollector(BiFunction<String, PeerRequest, PeerReply> channel, Predicate<String> hasRun) {
        this.hasRun = hasRun;
        this.channel = channel;
    }

    /**
     * Returns one entry for each peer, in the same order.
     *
     * @param instances the number of VRRP instances on this host, as an estimate for each peer
     */
    List<Agent> collect(int instances, List<PeersStatus.Peer> peers, PlannedWork planned) {
        boolean brief =
                peers.size() > MAX_HOSTS_FOR_FULL_STATUS || peers.size() * instances > MAX_INSTANCES_FOR_FULL_STATUS;
        PeerRequest request = new PeerRequest.Status(brief);
        return peers.stream()
                .gather(Gatherers.mapConcurrent(peers.size() + 1, peer -> requestStatus(peer, request, planned)))
                .toList();
    }

    private Agent requestStatus(PeersStatus.Peer peer, PeerRequest request, PlannedWork planned) {
        if (!peer.connected() || peer.name().isEmpty()) {
            return unreachable(peer, peer.connectionError().orElse("not connected yet"), planned);
        }
        String name = peer.name().get();
        PeerReply reply = channel.apply(name, request);
        if (!(reply instanceof PeerReply.Status(PeerReply.Document document, long peerEpochSecond))) {
            return unreachable(
                    peer, reply instanceof PeerReply.NoAnswer(String error) ? error : reply.describeFailure(), planned);
        }
        long skewSeconds =
                Math.clamp(peerEpochSecond - Instant.now().getEpochSecond(), -Integer.MAX_VALUE, Integer.MAX_VALUE);
        try {
            return Agent.responding(peer.host(), ReportCodec.readPeerReport(name, document.json()), skewSeconds);
        } catch (IOException e) {
            return Agent.unreachable(peer.host(), peer.name(), "its status can't be read")
                    .withUnreachableReason(UnreachableReason.NOT_UNDERSTOOD);
        }
    }

    private Agent unreachable(PeersStatus.Peer peer, String error, PlannedWork planned) {
        if (hasJoinedButNeverRun(peer)) {
            return Agent.unreachable(peer.host(), peer.name(), "it has joined, but has not been heard yet")
                    .withUnreachableReason(UnreachableReason.NOT_STARTED);
        }
        return Presence.withoutReport(peer, error, planned, Instant.now());
    }

    private boolean hasJoinedButNeverRun(PeersStatus.Peer peer) {
        return peer.heardSecondsAgo().isEmpty()
                && peer.address().isPresent()
                && peer.name().isPresent()
                && !hasRun.test(peer.name().get());
    }
}
