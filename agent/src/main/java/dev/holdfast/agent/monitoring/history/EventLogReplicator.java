package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.monitoring.history.EventLog.SyncMessage;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.host.HealClock;
import java.io.IOException;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Gatherers;

/**
 * Synchronizes this host's {@link EventLog} with the logs of the other hosts, in both directions. On the peer channel,
 * a {@link SyncMessage} travels as the JSON document of a {@code Notes} request or reply.
 *
 * <p>Any thread may call {@link #handleSync}. Only the job of {@link HistoryRecorder} calls the other methods.
 */
final class EventLogReplicator {
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final int MAX_MESSAGE_CHARACTERS = 128 << 10;

    private final EventLog log;
    private final Peers peers;

    /** The hosts with which a synchronization has succeeded since {@link #onLogChanged}. */
    private final Set<String> syncedHosts = new HashSet<>();

    EventLogReplicator(EventLog log, Peers peers) {
        this.log = log;
        this.peers = peers;
    }

    void onLogChanged() {
        syncedHosts.clear();
    }

    boolean isSyncedWithAnyHost() {
        return !syncedHosts.isEmpty();
    }

    /** Synchronizes concurrently with all reachable hosts that may lack entries, and waits for the results. */
    void replicate() {
        List<String> hosts = findReachableUnsyncedHosts();
        hosts.stream()
                .gather(Gatherers.mapConcurrent(
                        hosts.size() + 1,
                        host -> Optional.of(host).filter(_ -> log.syncWith(message -> send(host, message)))))
                .forEach(synced -> synced.ifPresent(syncedHosts::add));
    }

    private List<String> findReachableUnsyncedHosts() {
        KnownPeers known = peers.hosts();
        return known
                .reportsWithin(KnownPeers.PRESENCE_TIMEOUT, HealClock.system().timestamp())
                .stream()
                .map(Heartbeat::agent)
                .filter(host -> !syncedHosts.contains(host))
                .toList();
    }

    /** Returns the host's reply, or empty if there is no readable reply. */
    private Optional<SyncMessage> send(String host, SyncMessage message) {
        PeerReply reply = peers.ask(host, new PeerRequest.Notes(encode(message)), REQUEST_TIMEOUT);
        if (reply instanceof PeerReply.Notes(PeerReply.Document document)) {
            return decode(document);
        }
        return Optional.empty();
    }

    /** Merges the entries that another host has sent, and replies with the entries that it lacks. */
    PeerReply handleSync(PeerRequest.Notes request) {
        Optional<SyncMessage> message = decode(request.events());
        if (message.isEmpty()) {
            return new PeerReply.Refused(PeerRefusal.MALFORMED.label(), "the history entries cannot be parsed");
        }
        SyncMessage reply = log.handleSync(message.get());
        return new PeerReply.Notes(encode(reply));
    }

    private static PeerReply.Document encode(SyncMessage message) {
        return new PeerReply.Document(JsonCodec.writeVerbatim(message));
    }

    /** Parses one message at a time, because malicious JSON can take many times its length in memory. */
    private synchronized Optional<SyncMessage> decode(PeerReply.Document document) {
        if (document.json().length() > MAX_MESSAGE_CHARACTERS) {
            return Optional.empty();
        }
        try {
            return Optional.of(JsonCodec.read(document.json(), SyncMessage.class));
        } catch (IOException e) {
            return Optional.empty();
        }
    }
}
