package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Stores the latest {@link Heartbeat} of each other agent, and its announcements of planned outages.
 * {@link PeerMessenger} fills this table, and self-healing reads it as {@link KnownPeers}. This class is thread-safe.
 */
final class PeerReports {

    /** Bounds the table, because anyone with the cluster token could invent any number of agent names. */
    static final int MAX_AGENTS = 256;

    private final SortedMap<String, KnownPeers.Peer> hosts = new TreeMap<>();

    /**
     * Stores a report. Returns whether its {@link Heartbeat#serving} part has changed, which may require a VIP to
     * move.
     */
    synchronized boolean recordReport(Heartbeat report) {
        KnownPeers.Peer before = hosts.get(report.agent());
        Timestamp now = HealClock.system().timestamp();
        if (hosts.containsKey(report.agent()) || hosts.size() < MAX_AGENTS) {
            hosts.compute(
                    report.agent(),
                    (_, old) -> old == null ? KnownPeers.Peer.of(report, now) : old.withReport(report, now));
        }
        AddressReport previous =
                before == null ? AddressReport.EMPTY : before.report().serving();
        return !previous.equals(report.serving());
    }

    /** Drops unexpected agents when the table is full, so that invented names can't keep out real agents. */
    synchronized void evictUnexpectedIfFull(Set<String> expected) {
        if (hosts.size() >= MAX_AGENTS) {
            hosts.keySet().retainAll(expected);
        }
    }

    /** Removes an agent that is no longer a member. */
    synchronized void forget(String agent) {
        hosts.remove(agent);
    }

    /** Records that an agent is shutting down cleanly. */
    synchronized void recordShutdown(String agent) {
        hosts.computeIfPresent(
                agent, (_, host) -> host.withShutdown(HealClock.system().timestamp()));
    }

    /** Records that an agent has handed over its VIPs at an operator's request. */
    synchronized void recordHandover(String agent) {
        hosts.computeIfPresent(
                agent, (_, host) -> host.withHandover(HealClock.system().timestamp()));
    }

    synchronized boolean hasReportWithin(String agent, Duration maxAge) {
        KnownPeers.Peer host = hosts.get(agent);
        // An unreadable report does not count. This agent has rejected it instead of replying with its own report, so
        // it must start an exchange itself.
        return host != null
                && host.report().isUnderstood()
                && host.reportedAt().isYoungerThan(maxAge, HealClock.system().timestamp());
    }

    synchronized List<KnownPeers.Peer> snapshot() {
        return List.copyOf(hosts.values());
    }

    /** Records that an agent's maintenance is over, so that a later outage no longer counts as planned. */
    synchronized void recordBackInService(String agent) {
        hosts.computeIfPresent(agent, (_, host) -> host.withoutHandover());
    }
}
