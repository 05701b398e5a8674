package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.status.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.ClusterReport.UnreachableReason;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.vrrp.election.VrrpState;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Decides which hosts are reachable, and whether this host is isolated. Its methods use three increasingly narrow terms
 * for a member that has delivered no report:
 *
 * <ul>
 *   <li><em>Silent</em>: it does not respond, whether that is planned or not.
 *   <li><em>Lost</em>: it is silent, and that is not planned.
 *   <li><em>Down</em>: it is lost, and shows no other sign of life, such as heartbeats or VRRP advertisements.
 * </ul>
 *
 * @param agents the result of polling each host, this host first
 */
public record Presence(List<Agent> agents, Instant now) {

    private static final long HEARD_WITHIN_SECONDS = KnownPeers.PRESENCE_TIMEOUT.toSeconds();

    /** Returns the entry of a peer that has delivered no report, explained by planned work or by its heartbeats. */
    public static Agent withoutReport(PeersStatus.Peer peer, String error, PlannedWork planned, Instant now) {
        if (peer.heardSecondsAgo().isEmpty()
                && peer.name().filter(planned::hasNeverStarted).isPresent()) {
            return Agent.unreachable(peer.host(), peer.name(), "it has joined, but its agent has not started yet")
                    .withUnreachableReason(UnreachableReason.NOT_STARTED);
        }
        Agent agent = Agent.unreachable(peer.host(), peer.name(), error);
        Agent dated = peer.heardSecondsAgo()
                .map(age -> agent.withLastAnswer(now.minusSeconds(age).truncatedTo(ChronoUnit.SECONDS)))
                .orElse(agent);
        if (planned.isInMaintenance(agent.name())) {
            return dated.withUnreachableReason(UnreachableReason.MAINTENANCE);
        }
        if (planned.absent().contains(agent.name())) {
            return dated.withUnreachableReason(UnreachableReason.EXPECTED_BACK);
        }
        if (peer.connected() && peer.hasReportedWithin(HEARD_WITHIN_SECONDS)) {
            return dated.withUnreachableReason(UnreachableReason.SLOW);
        }
        // Its heartbeats arrive over its own connection, but this host cannot connect to it.
        return peer.isReporting() ? dated.withUnreachableReason(UnreachableReason.ONE_WAY) : dated;
    }

    public Agent self() {
        return agents.getFirst();
    }

    /** Returns this host's IP address on the network that VRRP or the Swarm uses, preferably IPv4. It is never a VIP. */
    public Optional<String> findOwnAddress() {
        return self().status().stream()
                .flatMap(report -> report.network().interfaces().values().stream())
                .flatMap(List::stream)
                .map(cidr -> cidr.replaceFirst("/.*", ""))
                .min(Comparator.comparing(address -> address.contains(":")));
    }

    /**
     * Returns the members that do not respond, whether that is planned or not. Agents that are only slow, incompatible
     * or not started yet are excluded.
     */
    private Stream<Agent> silent() {
        return agents.stream()
                .filter(agent -> !agent.isResponding() && agent.isMember())
                .filter(agent -> !agent.isUnreachableBecause(
                        UnreachableReason.SLOW, UnreachableReason.NOT_UNDERSTOOD, UnreachableReason.NOT_STARTED));
    }

    /** Returns the silent members whose absence is not planned, sorted by name. */
    public List<Agent> lost() {
        return silent().filter(agent -> !isAbsencePlanned(agent))
                .sorted(Comparator.comparing(Agent::name))
                .toList();
    }

    /** Returns the lost hosts that show no sign of life. */
    public List<Agent> down() {
        return lost().stream().filter(agent -> findSignOfLife(agent).isEmpty()).toList();
    }

    /**
     * Returns whether the host's absence is planned. Maintenance always is. A clean shutdown is too, unless it has left
     * the Swarm without a leader and with too few managers for a quorum.
     */
    boolean isAbsencePlanned(Agent agent) {
        return agent.isUnreachableBecause(UnreachableReason.MAINTENANCE)
                || (agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK)
                        && (hasLeader() || !isMajorityMissing()));
    }

    /** Returns a sentence that describes the evidence that a silent host is still alive, or empty if there is none. */
    Optional<String> findSignOfLife(Agent agent) {
        if (agent.isUnreachableBecause(UnreachableReason.ONE_WAY)) {
            return Optional.of("Its heartbeats still arrive.");
        }
        if (isAdvertisingAsMaster(agent)) {
            return Optional.of(agent.name() + " was advertising as MASTER a moment ago.");
        }
        if (findHostWithLeader()
                .flatMap(Agent::swarm)
                .filter(swarm -> swarm.membership().reaches(agent))
                .isPresent()) {
            return Optional.of("Swarm still lists " + agent.name() + " as reachable.");
        }
        return reports()
                .filter(other -> other.peers().agents().stream()
                        .anyMatch(peer -> peer.isReporting() && peer.name().equals(agent.node())))
                .findFirst()
                .map(other -> other.node() + " still receives its heartbeats.");
    }

    boolean isAdvertisingAsMaster(Agent agent) {
        return self().instances().stream()
                // An instance in FAULT still remembers the last MASTER, which may be gone.
                .filter(instance -> instance.state() != VrrpState.FAULT)
                .flatMap(instance -> instance.master().stream())
                .anyMatch(master -> agent.address().equals(Optional.of(master.address())));
    }

    /**
     * Returns when a host that is down last responded. If this host is isolated, returns when any lost host last
     * responded instead. Empty if that is not known.
     */
    public Optional<Instant> findLossOf(String host) {
        Stream<Agent> unheard = isIsolated()
                ? lost().stream()
                : down().stream().filter(agent -> agent.name().equals(host));
        return unheard.flatMap(agent -> agent.answeredAt().stream()).max(Comparator.naturalOrder());
    }

    /** Returns whether at least half of the hosts are lost, in which case this host may be the one with the fault. */
    public boolean isMinority() {
        return lost().size() >= reports().count();
    }

    /** Returns whether this host is in the minority, and its link is down or none of its witnesses responds. */
    public boolean isIsolated() {
        List<SwarmReport.WitnessProbe> witnesses =
                views().flatMap(swarm -> swarm.witnesses().stream()).toList();
        boolean witnessesSilent =
                !witnesses.isEmpty() && witnesses.stream().noneMatch(SwarmReport.WitnessProbe::answers);
        boolean linkDown = self().status().filter(HostReport::linkDown).isPresent();
        return (linkDown || witnessesSilent) && isMinority();
    }

    /**
     * Returns whether the managers that still respond and can vote are too few for a quorum. Docker may be running on a
     * silent host, so the quorum is not necessarily lost.
     */
    public boolean isMajorityMissing() {
        return views().filter(swarm -> !swarm.is(SwarmState.WORKER))
                .map(swarm -> swarm.membership().managers())
                .anyMatch(managers ->
                        !managers.isEmpty() && !new Quorum(managers.size(), countRemaining(managers)).hasMajority());
    }

    /** Returns whether all managers are down, so that only workers are left. */
    public boolean areAllManagersDown() {
        return views().allMatch(swarm -> swarm.is(SwarmState.WORKER) || swarm.is(SwarmState.INACTIVE))
                && views().map(swarm -> swarm.membership().managers())
                        .anyMatch(managers -> !managers.isEmpty()
                                && managers.stream()
                                        .allMatch(manager ->
                                                down().stream().anyMatch(agent -> agent.hostsManager(manager))));
    }

    /** Counts the managers whose host is not silent, and does not report that it cannot vote. */
    private int countRemaining(List<Manager> managers) {
        return (int) managers.stream()
                .filter(manager -> Stream.concat(silent(), agents.stream().filter(Agent::cannotVote))
                        .noneMatch(agent -> agent.hostsManager(manager)))
                .count();
    }

    /** Returns whether Docker on any host currently reports a leader. */
    public boolean hasLeader() {
        return findHostWithLeader().isPresent();
    }

    /**
     * Returns whether every member has reported, is silent, or has never started. Returns false while
     * an agent is slow or incompatible, or before this agent has loaded the member list.
     */
    public boolean accountsForAllMembers() {
        long notStarted = agents.stream()
                .filter(agent -> agent.isUnreachableBecause(UnreachableReason.NOT_STARTED))
                .count();
        long accountedFor = reports().count() + silent().count() + notStarted;
        return self().status()
                .map(HostReport::peers)
                .filter(peers -> !peers.enabled() || (peers.configured() > 0 && accountedFor >= peers.configured()))
                .isPresent();
    }

    /** Returns whether the report of a host in service is missing, so that its problems are unknown. */
    public boolean lacksReports() {
        return agents.stream()
                .anyMatch(agent -> agent.isMember()
                        && !agent.isResponding()
                        && !agent.isUnreachableBecause(UnreachableReason.MAINTENANCE, UnreachableReason.NOT_STARTED));
    }

    /**
     * Returns whether a host that responds to this one is unreachable from another host, which then reports that as a
     * problem.
     */
    public boolean hasBrokenLink() {
        return reports()
                .flatMap(host -> host.peers().agents().stream())
                .anyMatch(peer -> peer.member()
                        && !peer.connected()
                        && reports().anyMatch(host -> peer.name().equals(Optional.of(host.node()))));
    }

    /** Returns whether a host is in maintenance mode, or away for a reboot or an upgrade. */
    public boolean hasPlannedWork() {
        return agents.stream()
                .anyMatch(agent ->
                        agent.isInMaintenance() || agent.isUnreachableBecause(UnreachableReason.EXPECTED_BACK));
    }

    /** Returns the reports of the hosts that respond. */
    public Stream<HostReport> reports() {
        return agents.stream().flatMap(agent -> agent.status().stream());
    }

    /** Returns the Swarm as each responding host sees it. */
    public Stream<SwarmReport> views() {
        return agents.stream().flatMap(agent -> agent.swarm().stream());
    }

    /** Returns the first host whose Docker currently reports a leader. */
    Optional<Agent> findHostWithLeader() {
        return agents.stream()
                .filter(agent -> agent.freshSwarm(now)
                        .flatMap(swarm -> swarm.membership().leader())
                        .isPresent())
                .findFirst();
    }

    /**
     * Returns the manager that decides whether to force a new cluster. The result is empty until that manager's Docker
     * reports that there is no leader.
     */
    public Optional<Agent> findResponsibleManager() {
        return agents.stream()
                .filter(agent -> agent.swarm()
                        .filter(swarm -> swarm.isResponsible() && swarm.is(SwarmState.NO_LEADER))
                        .isPresent())
                // If there are several MASTERs, prefer one whose policy allows a forced recovery, because it will act
                // regardless of the others.
                .min(Comparator.comparing(agent -> !policyOf(agent).forcesAutomatically()));
    }

    /**
     * Returns a host that would take part in recovering the lost quorum, but waits for an operator because its recovery
     * policy is {@code manual}. The result is empty until a manager has reported that there is no leader, and while the
     * quorum may still be recovered automatically.
     */
    public Optional<Agent> findHostAwaitingOperator() {
        List<Agent> survivors = survivingManagers().toList();
        if (survivors.isEmpty()) {
            return Optional.empty();
        }
        // If no manager is responsible, the MASTER is a worker or is missing. A recovery then needs both a MASTER whose
        // policy lets it delegate the recovery, and a manager whose policy lets it force a new cluster.
        List<Agent> masters = agents.stream()
                .filter(agent -> agent.swarm().filter(SwarmReport::master).isPresent())
                .toList();
        // Each list below holds the hosts that could fill one necessary role. If no host in a list may act
        // automatically, the recovery is stuck, and a host in that list with the policy manual is the one that waits.
        return findResponsibleManager()
                .map(manager -> Stream.of(List.of(manager)))
                .orElseGet(() -> Stream.of(survivors, masters))
                .filter(hosts ->
                        hosts.stream().noneMatch(agent -> policyOf(agent).forcesAutomatically()))
                .flatMap(List::stream)
                .filter(agent -> policyOf(agent) == RecoveryPolicy.MANUAL)
                .findFirst();
    }

    /** Returns the managers that are running, but whose Docker reports that there is no leader. */
    Stream<Agent> survivingManagers() {
        return agents.stream()
                .filter(agent -> agent.swarm()
                        .filter(swarm -> swarm.is(SwarmState.NO_LEADER))
                        .isPresent());
    }

    private static RecoveryPolicy policyOf(Agent agent) {
        return agent.swarm().orElseThrow().policy();
    }

    /** Returns the agents' names as a phrase, such as "a, b and c". */
    public static String names(List<Agent> agents) {
        return TextFormat.joinWithAnd(agents.stream().map(Agent::name).toList());
    }
}
