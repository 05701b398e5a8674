package dev.holdfast.agent.views;

import dev.holdfast.agent.status.ClusterReport.Agent;
import dev.holdfast.agent.status.ClusterReport.Silence;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.agent.status.ReportCodec;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Predicate;
import java.util.stream.Gatherers;

/** {@code holdfast status --all}: asks the other agents for their status over the channel, all at once. */
public final class ClusterStatusCollector {

    /** How long another agent may take. */
    public static final Duration TIMEOUT = Duration.ofSeconds(2);

    /** With more instances on all other hosts together, or more hosts, each is asked for a brief status. */
    private static final int MAX_INSTANCES_FOR_FULL_STATUS = 300;

    private static final int MAX_HOSTS_FOR_FULL_STATUS = 12;

    /** A running agent reports every second. */
    private static final long ALIVE_WITHIN_SECONDS = 1;

    private final BiFunction<String, PeerRequest, PeerReply> channel;
    private final Predicate<String> hasRun;

    /**
     * @param channel asks an agent by its name
     * @param hasRun tells whether the history knows the agent of that name
     */
    public ClusterStatusCollector(BiFunction<String, PeerRequest, PeerReply> channel, Predicate<String> hasRun) {
        this.hasRun = hasRun;
        this.channel = channel;
    }

    /** {@return the answers of the others, who have about as many instances as this host} */
    List<Agent> gather(int instances, List<PeersStatus.Peer> others) {
        PeerRequest request = new PeerRequest.Status(
                others.size() > MAX_HOSTS_FOR_FULL_STATUS || others.size() * instances > MAX_INSTANCES_FOR_FULL_STATUS);
        return others.stream()
                .gather(Gatherers.mapConcurrent(others.size() + 1, peer -> ask(peer, request)))
                .toList();
    }

    static boolean isReporting(PeersStatus.Peer peer) {
        Long heard = peer.heardSecondsAgo();
        return heard != null && heard <= ALIVE_WITHIN_SECONDS;
    }

    private Agent ask(PeersStatus.Peer peer, PeerRequest request) {
        PeerReply reply =
                peer.connected() ? channel.apply(peer.name(), request) : new PeerReply.NoAnswer(peer.reason());
        Instant now = Instant.now().truncatedTo(ChronoUnit.SECONDS);
        if (reply instanceof PeerReply.Status(PeerReply.Document document, long theirTime)) {
            long skew = Math.clamp(theirTime - now.getEpochSecond(), -Integer.MAX_VALUE, Integer.MAX_VALUE);
            try {
                HostReport status = ReportCodec.read(peer.name(), document.json());
                return new Agent(peer.host(), peer.name(), false, status, skew, "", null, null);
            } catch (IOException e) {
                return Agent.silent(peer.host(), peer.name(), "its status can't be read", null, null);
            }
        }
        Long heard = peer.heardSecondsAgo();
        if (heard == null && !peer.name().isEmpty() && !peer.address().isEmpty() && !hasRun.test(peer.name())) {
            return Agent.silent(
                    peer.host(), peer.name(), "it has joined, but has not been heard yet", Silence.NOT_STARTED, null);
        }
        boolean alive = isReporting(peer) && !peer.connected();
        return Agent.silent(
                peer.host(),
                peer.name(),
                reply instanceof PeerReply.NoAnswer(String why) ? why : reply.objection(),
                alive ? Silence.ONE_WAY : null,
                heard == null || alive ? null : now.minusSeconds(heard));
    }
}
