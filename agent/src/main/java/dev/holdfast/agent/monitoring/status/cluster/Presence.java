package dev.holdfast.agent.monitoring.status.cluster;

import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.Agent;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport.UnreachableReason;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.agent.monitoring.status.triage.Triage;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosts of the cluster at the time of one poll, and what follows from all of them together.
 *
 * @param hosts the hosts that have an agent, this host first
 * @param hostsWithoutAgent the Swarm's other nodes that are ready
 * @param rivalLeaders the names of the leaders during a split-brain; otherwise empty
 * @param isMajorityMissing whether the managers that still respond and can vote are too few for a quorum. Docker may be
 *     running on a silent host, so the quorum is not necessarily lost
 */
public record Presence(
        List<Host> hosts,
        List<Host> hostsWithoutAgent,
        List<String> rivalLeaders,
        boolean isMajorityMissing,
        Instant now)
        implements Triage.Cluster {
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

    public Host self() {
        return hosts.getFirst();
    }

    /** Returns the hosts with an agent that meet the condition, sorted by name. */
    public List<Host> hostsWhere(Predicate<Host> condition) {
        return hosts.stream()
                .filter(condition)
                .sorted(Comparator.comparing(Host::name))
                .toList();
    }

    /** Returns all hosts, including those without an agent. */
    public Stream<Host> allHosts() {
        return Stream.concat(hosts.stream(), hostsWithoutAgent.stream());
    }

    /** Returns the host of a Swarm node, if it has an agent. */
    public Optional<Host> findByNodeId(String nodeId) {
        return hosts.stream().filter(host -> host.hasNode(nodeId)).findFirst();
    }

    private Stream<Host> named(String name) {
        return hosts.stream().filter(host -> host.name().equals(name));
    }

    /** Returns this host's IP address on the network that VRRP or the Swarm uses, preferably IPv4. It is never a VIP. */
    public Optional<String> findOwnAddress() {
        return self().status().stream()
                .flatMap(report -> report.network().interfaces().values().stream())
                .flatMap(List::stream)
                .map(cidr -> cidr.replaceFirst("/.*", ""))
                .min(Comparator.comparing(address -> address.contains(":")));
    }

    /** Returns the agents of the {@linkplain Host#isLost lost} hosts. */
    public List<Agent> lost() {
        return hostsWhere(Host::isLost).stream().map(Host::agent).toList();
    }

    public List<Host> down() {
        return hostsWhere(Host::isDown);
    }

    /**
     * Returns when a host that is down last responded. If this host is isolated, returns when any lost host last
     * responded instead. Empty if that is not known.
     */
    public Optional<Instant> findLossOf(String name) {
        Stream<Host> unheard =
                isIsolated() ? hosts.stream().filter(Host::isLost) : named(name).filter(Host::isDown);
        return unheard.flatMap(host -> host.agent().answeredAt().stream()).max(Comparator.naturalOrder());
    }

    /** Returns whether at least half of the hosts are lost, in which case this host may be the one with the fault. */
    public boolean isMinority() {
        return hosts.stream().filter(Host::isLost).count() >= reports().count();
    }

    /** Returns whether this host is in the minority, and its link is down or none of its witnesses responds. */
    @Override
    public boolean isIsolated() {
        if (!isMinority()) {
            return false;
        }
        List<SwarmReport.WitnessProbe> witnesses =
                views().flatMap(swarm -> swarm.witnesses().stream()).toList();
        boolean witnessesSilent =
                !witnesses.isEmpty() && witnesses.stream().noneMatch(SwarmReport.WitnessProbe::answers);
        return witnessesSilent || self().status().filter(HostReport::linkDown).isPresent();
    }

    /** Returns whether all managers are down, so that only workers are left. */
    public boolean areAllManagersDown() {
        Predicate<Manager> isDown =
                manager -> findByNodeId(manager.id()).filter(Host::isDown).isPresent();
        return views().allMatch(swarm -> swarm.is(SwarmState.WORKER) || swarm.is(SwarmState.INACTIVE))
                && views().map(swarm -> swarm.membership().managers())
                        .anyMatch(managers ->
                                !managers.isEmpty() && managers.stream().allMatch(isDown));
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
        if (self().status().isEmpty()) {
            return false;
        }
        PeersStatus peers = self().status().get().peers();
        long accountedFor = hosts.stream()
                .filter(host ->
                        host.liveness() != Host.Liveness.UNKNOWN || host.condition() == Host.Condition.NOT_STARTED)
                .count();
        return !peers.enabled() || (peers.configured() > 0 && accountedFor >= peers.configured());
    }

    /** Returns whether the report of a host in service is missing, so that its problems are unknown. */
    public boolean lacksReports() {
        return hosts.stream()
                .anyMatch(host -> host.agent().isMember() && host.status().isEmpty() && host.isInService());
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

    @Override
    public boolean hasPlannedWork() {
        return hosts.stream()
                .anyMatch(host ->
                        host.condition() == Host.Condition.MAINTENANCE || host.condition() == Host.Condition.OFFLINE);
    }

    @Override
    public Set<String> rebootingHosts() {
        return namesOf(hosts.stream().filter(host -> host.liveness() == Host.Liveness.AWAY && host.isInService()));
    }

    @Override
    public boolean isInMaintenance(String name) {
        return named(name).anyMatch(host -> host.agent().isInMaintenance());
    }

    @Override
    public boolean isInDifferentSwarm(String name) {
        return named(name).anyMatch(host -> host.agent().reportsDifferentSwarm());
    }

    @Override
    public boolean hasQuarantine() {
        return views().anyMatch(swarm -> swarm.quarantine().isPresent());
    }

    public boolean isSplit() {
        return !rivalLeaders.isEmpty();
    }

    @Override
    public Set<String> hostsWithOtherLeader(String name) {
        Optional<String> side =
                named(name).flatMap(host -> host.side().stream()).findFirst();
        if (side.isEmpty()) {
            return Set.of();
        }
        return namesOf(allHosts()
                .filter(host -> host.side().isPresent() && !host.side().equals(side)));
    }

    @Override
    public Set<String> hostsAwaitingMerge() {
        return namesOf(hosts.stream().filter(Host::awaitsMerge));
    }

    private static Set<String> namesOf(Stream<Host> hosts) {
        return hosts.map(Host::name).collect(Collectors.toSet());
    }

    /** Returns the reports of the hosts that respond. */
    public Stream<HostReport> reports() {
        return hosts.stream().flatMap(host -> host.status().stream());
    }

    /** Returns the Swarm as each responding host sees it. */
    public Stream<SwarmReport> views() {
        return hosts.stream().flatMap(host -> host.swarm().stream());
    }

    /** Returns the first host whose Docker currently reports a leader. */
    Optional<Host> findHostWithLeader() {
        return hosts.stream()
                .filter(host -> host.agent()
                        .freshSwarm(now)
                        .flatMap(swarm -> swarm.membership().leader())
                        .isPresent())
                .findFirst();
    }

    /** Returns the managers that are running, but whose Docker reports that there is no leader. */
    List<Host> survivingManagers() {
        return hosts.stream().filter(host -> host.is(SwarmState.NO_LEADER)).toList();
    }

    /**
     * Returns the manager that decides whether to force a new cluster. The result is empty until that manager's Docker
     * reports that there is no leader.
     */
    public Optional<Host> findResponsibleHost() {
        return survivingManagers().stream()
                .filter(host -> host.swarm().orElseThrow().isResponsible())
                // If there are several MASTERs, prefer one whose policy allows a forced recovery, because it will act
                // regardless of the others.
                .min(Comparator.comparing(host -> !policyOf(host).forcesAutomatically()));
    }

    /** Returns the agent of {@link #findResponsibleHost}. */
    public Optional<Agent> findResponsibleManager() {
        return findResponsibleHost().map(Host::agent);
    }

    /**
     * Returns a host that would take part in recovering the lost quorum, but waits for an operator because its recovery
     * policy is {@code manual}. The result is empty until a manager has reported that there is no leader, and while the
     * quorum may still be recovered automatically.
     */
    public Optional<Host> findHostAwaitingOperator() {
        List<Host> survivors = survivingManagers();
        if (survivors.isEmpty()) {
            return Optional.empty();
        }
        Optional<Host> responsible = findResponsibleHost();
        if (responsible.isPresent()) {
            return findManualUnlessAutomatic(List.of(responsible.get()));
        }
        // The MASTER is a worker or is missing. A recovery then needs both a manager whose policy lets it force a new
        // cluster, and a MASTER whose policy lets it delegate the recovery.
        List<Host> masters = hosts.stream()
                .filter(host -> host.swarm().filter(SwarmReport::master).isPresent())
                .toList();
        return findManualUnlessAutomatic(survivors).or(() -> findManualUnlessAutomatic(masters));
    }

    /** Returns a host with the policy {@code manual}, unless one of the candidates acts automatically. */
    private static Optional<Host> findManualUnlessAutomatic(List<Host> candidates) {
        if (candidates.stream().anyMatch(host -> policyOf(host).forcesAutomatically())) {
            return Optional.empty();
        }
        return candidates.stream()
                .filter(host -> policyOf(host) == RecoveryPolicy.MANUAL)
                .findFirst();
    }

    private static RecoveryPolicy policyOf(Host host) {
        return host.swarm().orElseThrow().policy();
    }

    /** Returns the hosts' names as a phrase, such as "a, b and c". */
    public static String names(List<Host> hosts) {
        return TextFormat.joinWithAnd(hosts.stream().map(Host::name).toList());
    }
}
