package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Exchanges heartbeats with the connected agents. In an exchange, two agents swap their {@link Heartbeat}s, and
 * also their {@link MemberList}s if those differ. {@link PeerMessenger} starts the due exchanges in each round,
 * about once a second.
 *
 * <p>Each exchange runs on its own virtual thread, so that a slow agent does not delay the others. At most one
 * exchange of each kind runs for each agent. This class is thread-safe.
 */
final class PeerHeartbeats {
    /** An exchange carries both agents' reports, so none is started if the peer's report is younger than this. */
    private static final Duration FRESH_REPORT_AGE = Duration.ofMillis(900);

    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    private final Peers peers;
    private final PeerInbox inbox;
    private final Membership membership;
    private final PeerReports reports;
    private final Runnable startNextRound;

    /** The agents with which reports are being exchanged. */
    private final Set<String> reporting = ConcurrentHashMap.newKeySet();

    /**
     * The agents with which member lists are being exchanged. This is separate from the reports, because saving a list
     * can be slow, for example on an SD card.
     */
    private final Set<String> syncing = ConcurrentHashMap.newKeySet();

    /** The agents that must get this agent's report even if the last exchange was recent. */
    private final Set<String> urgent = ConcurrentHashMap.newKeySet();

    PeerHeartbeats(Peers peers, PeerInbox inbox, Membership membership, PeerReports reports, Runnable startNextRound) {
        this.peers = peers;
        this.inbox = inbox;
        this.membership = membership;
        this.reports = reports;
        this.startNextRound = startNextRound;
    }

    /** Starts an exchange with each of these agents that needs one. Never blocks. */
    void startDueExchanges(Set<String> connectedAgents) {
        for (String name : connectedAgents) {
            if ((urgent.contains(name) || isReportStale(name)) && reporting.add(name)) {
                Thread.startVirtualThread(() -> exchangeReports(name));
            }
            if (!membership.isInSyncWith(name) && syncing.add(name)) {
                Thread.startVirtualThread(() -> exchangeMemberLists(name));
            }
        }
    }

    /** Starts the next round early, and makes it send this agent's report to all these agents. */
    void reportNow(Set<String> connectedAgents) {
        urgent.addAll(connectedAgents);
        startNextRound.run();
    }

    private boolean isReportStale(String name) {
        return !reports.hasReportWithin(name, FRESH_REPORT_AGE);
    }

    private void exchangeReports(String name) {
        try {
            urgent.remove(name);
            // The inbox stores the report that comes back.
            var _ = peers.report(name, REPORT_TIMEOUT);
        } finally {
            reporting.remove(name);
            // If reportNow was called during this exchange, the round that it started has skipped this agent.
            if (urgent.contains(name)) {
                startNextRound.run();
            }
        }
    }

    private void exchangeMemberLists(String name) {
        try {
            PeerReply reply = peers.ask(name, membership.toSyncRequest(), REPORT_TIMEOUT);
            if (reply instanceof PeerReply.Members remote) {
                inbox.merge(name, remote.members(), remote.tokenIds());
            }
        } finally {
            syncing.remove(name);
        }
    }
}
