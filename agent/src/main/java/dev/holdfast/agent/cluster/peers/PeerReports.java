package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Stores the latest {@link AgentReport} of each other agent, and its announcements of planned outages.
 * {@link PeerMessenger} fills this table, and healing reads it as {@link Hosts}. This class is thread-safe.
 */
final class PeerReports {

    /** Bounds the table, because anyone with the cluster's token could invent any number of agent names. */
    private static final int MAX_AGENTS = 256;

    private final SortedMap<String, Hosts.Host> hosts = new TreeMap<>();

    /**
     * Stores a report. Returns whether its {@link AgentReport#serving} part has changed, which may require a virtual
     * address to move.
     */
    synchronized boolean recordReport(AgentReport report) {
        Hosts.Host before = hosts.get(report.agent());
        Moment now = HealClock.system().moment();
        if (hosts.containsKey(report.agent()) || hosts.size() < MAX_AGENTS) {
            hosts.compute(
                    report.agent(), (_, old) -> old == null ? Hosts.Host.of(report, now) : old.reports(report, now));
        }
        return before != null && !before.report().serving().equals(report.serving());
    }

    /** Drops unexpected agents when the table is full, so that invented names can't keep out real agents. */
    synchronized void makeRoom(Set<String> expected) {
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
                agent, (_, host) -> host.leaves(HealClock.system().moment()));
    }

    /** Records that an agent has handed its addresses over at an operator's request. */
    synchronized void recordHandOver(String agent) {
        hosts.computeIfPresent(
                agent, (_, host) -> host.handsOver(HealClock.system().moment()));
    }

    synchronized boolean cameWithin(String agent, Duration maxAge) {
        Hosts.Host host = hosts.get(agent);
        return host != null && host.heard().isWithin(maxAge, HealClock.system().moment());
    }

    synchronized List<Hosts.Host> all() {
        return List.copyOf(hosts.values());
    }

    /** Records that an agent's maintenance is over, so that a later outage no longer counts as planned. */
    synchronized void backInService(String agent) {
        hosts.computeIfPresent(agent, (_, host) -> host.backInService());
    }
}
