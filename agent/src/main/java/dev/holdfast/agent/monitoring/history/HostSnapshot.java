package dev.holdfast.agent.monitoring.history;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * This host's view of the cluster at one instant, from which {@link EventDetector} derives history events.
 *
 * @param self the name of this host
 * @param members the names of the other hosts in the cluster
 * @param hosts the latest reports received from the other hosts
 * @param round the healer's latest reconciliation round; empty if Swarm monitoring is off
 * @param findings the current problems of this host and between the hosts
 * @param linkDown whether all interfaces that VRRP uses are down
 */
record HostSnapshot(
        String self,
        Timestamp now,
        List<String> members,
        KnownPeers hosts,
        Optional<Round> round,
        List<Finding> findings,
        boolean linkDown) {
    Optional<World> world() {
        return round.map(Round::world);
    }

    /** Returns the time since the host's last report, or empty if none has arrived since this agent started. */
    Optional<Duration> timeSinceLastReport(String host) {
        return hosts.findByName(host).map(peer -> now.since(peer.reportedAt()));
    }

    /** Returns a copy without the members whose agent has never run, so that they are not reported as lost. */
    HostSnapshot withoutUnstartedMembers(Timeline timeline) {
        List<String> known = members.stream()
                .filter(host -> hosts.findByName(host).isPresent() || timeline.hasAgentRun(host))
                .toList();
        return new HostSnapshot(self, now, known, hosts, round, findings, linkDown);
    }

    /** Returns the members from which no recent report has arrived. */
    List<String> unreachableHosts() {
        return members.stream().filter(host -> !hasRecentReport(host)).toList();
    }

    private boolean hasRecentReport(String host) {
        return timeSinceLastReport(host)
                .filter(time -> time.compareTo(KnownPeers.PRESENCE_TIMEOUT) < 0)
                .isPresent();
    }

    boolean anyPeerReports(SwarmState state) {
        return hosts.reportsWithin(KnownPeers.PRESENCE_TIMEOUT, now).stream().anyMatch(report -> report.isIn(state));
    }

    /**
     * Returns whether this host is in a Swarm in which no reachable host has a leader. Docker cannot list nodes or
     * services without a leader, so their state is then unknown.
     */
    boolean isSwarmLeaderless() {
        boolean noLeaderHere = world().filter(world -> world.persistentState().everInSwarm()
                        && !world.hasLeader()
                        && !world.docker().is(SwarmState.INACTIVE))
                .isPresent();
        return noLeaderHere && !anyPeerReports(SwarmState.HAS_LEADER);
    }
}
