package dev.holdfast.agent.peers;

import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.host.HealClock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;

/** Keeps the rows of {@link Hosts}. Thread-safe. */
final class PeerReports {

    /** More agents than any cluster has. Anyone with the token could invent unlimited names. */
    private static final int MAX_AGENTS = 256;

    private final SortedMap<String, Hosts.Host> hosts = new TreeMap<>();

    /** Stores a report, and returns whether the part that addresses depend on has changed. */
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

    /** Drops an agent that is no member any more. */
    synchronized void forget(String agent) {
        hosts.remove(agent);
    }

    /** Records that an agent is shutting down, or that it has handed over its address at an operator's request. */
    synchronized void recordGoodbye(String agent, boolean isShutdown) {
        Moment now = HealClock.system().moment();
        hosts.computeIfPresent(agent, (_, host) -> isShutdown ? host.leaves(now) : host.handsOver(now));
    }

    synchronized boolean cameWithin(String agent, Duration time) {
        Hosts.Host host = hosts.get(agent);
        return host != null && host.heard().isWithin(time, HealClock.system().moment());
    }

    synchronized List<Hosts.Host> all() {
        return List.copyOf(hosts.values());
    }

    /** Notes that an agent's maintenance is over, so that its loss is no longer taken for a planned one. */
    synchronized void backInService(String agent) {
        hosts.computeIfPresent(agent, (_, host) -> host.backInService());
    }
}
