package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Checks each force ({@code docker swarm init --force-new-cluster}) against the true state of the simulation,
 * and finds the hosts that needed a force but did not get one.
 *
 * <p>A wrongful force is the agent's fault only if the agent had evidence against it for {@link #DETECTION_MILLIS}:
 * either the other managers were reachable, or the witness was not. The witness is a device, usually the
 * gateway, whose reachability shows that a host is not isolated.
 */
final class ForceChecker {

    /** The maximum age of an agent's last poll before an operation. The agent cannot know of later events. */
    static final long DETECTION_MILLIS = 6000;

    /** How much earlier than the other managers an agent may have lost contact with the leader. */
    private static final long EARLY_LOSS_MILLIS = 60_000;

    /** How long an agent may need to report that Docker is back: a poll starts after 10 s and may take 20 s. */
    private static final long RECOVERY_DETECTION_MILLIS = 40_000;

    /** How long it takes until every agent knows the new location of a task. */
    static final long TASK_MOVE_DETECTION_MILLIS = 15_000;

    /** Measures for how long a condition has been continuously true, on one host's clock. */
    private static final class Streak {
        private final SimulatedHost host;
        private boolean active;
        private long startedAt;

        Streak(SimulatedHost host) {
            this.host = host;
        }

        void update(boolean condition) {
            if (condition && !active) {
                startedAt = host.monotonicMillis();
            }
            active = condition;
        }

        void reset() {
            active = false;
        }

        boolean hasLasted(long millis) {
            return active && host.monotonicMillis() - startedAt >= millis;
        }
    }

    /** The evidence against a force that one host's agent could have gathered. */
    private static final class Evidence {
        final Streak quorumDetectable;
        final Streak witnessMissing;
        final Streak allServicesRunning;
        final Map<SimulatedHost, Streak> hostReachable = new HashMap<>();

        Evidence(SimulatedHost host, List<SimulatedHost> allHosts) {
            quorumDetectable = new Streak(host);
            witnessMissing = new Streak(host);
            allServicesRunning = new Streak(host);
            allHosts.forEach(other -> hostReachable.put(other, new Streak(host)));
        }
    }

    private final Simulation simulation;
    private final Scenario scenario;

    /** How long an agent must wait for the lost managers while every service is running. */
    private final int patienceSeconds;

    private final Map<SimulatedHost, Evidence> evidenceByHost = new HashMap<>();

    ForceChecker(Simulation simulation, int patienceSeconds) {
        this.simulation = simulation;
        this.scenario = simulation.scenario;
        this.patienceSeconds = patienceSeconds;
        simulation.hosts.forEach(host -> evidenceByHost.put(host, new Evidence(host, simulation.hosts)));
    }

    /** Updates each host's evidence. Called once per simulated second. */
    void tick() {
        for (SimulatedHost host : simulation.hosts) {
            Evidence evidence = evidenceByHost.get(host);
            evidence.witnessMissing.update(lacksWitness(host));
            evidence.allServicesRunning.update(host.docker.isActiveManager() && isEveryServiceUp(host));
            evidence.quorumDetectable.update(
                    host.docker.hasLeader() || (host.docker.replica != null && mustSuspectQuorum(host)));
            for (SimulatedHost other : simulation.hosts) {
                evidence.hostReachable.get(other).update(canContact(host, other));
            }
        }
    }

    /** Restarts the detection time, because an operator's force is not announced to the agents. */
    void onOperatorForce(SimulatedHost forced) {
        for (Evidence evidence : evidenceByHost.values()) {
            evidence.hostReachable.get(forced).reset();
            evidence.witnessMissing.reset();
        }
    }

    /** Returns whether the host reaches no witness on the Swarm's network, and so may be isolated. */
    private boolean lacksWitness(SimulatedHost host) {
        return scenario.effectiveWitnessNetwork() != scenario.swarmNetwork()
                || !simulation.networks.canConnect(
                        scenario.effectiveWitnessNetwork(), host.id, SimulatedNetworks.WITNESS);
    }

    private boolean hasAnyQuorum() {
        return simulation.raft.branches.stream()
                .anyMatch(branch -> simulation.raft.largestQuorum(branch) != Bits.EMPTY);
    }

    /** Returns whether a quorum exists that the host can detect or, lacking a witness, cannot rule out. */
    private boolean mustSuspectQuorum(SimulatedHost host) {
        for (RaftBranch branch : simulation.raft.branches) {
            int quorum = simulation.raft.largestQuorum(branch);
            if (quorum != Bits.EMPTY && (lacksWitness(host) || canDetectQuorum(host, branch, quorum))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the host can detect the quorum, a {@link Bits} set, by itself or through its peers. */
    private boolean canDetectQuorum(SimulatedHost host, RaftBranch branch, int quorum) {
        int otherVoters = Bits.without(quorum, host.id);
        int reached = otherVoters & simulation.networks.reachableFrom(scenario.swarmNetwork(), host.id);
        for (SimulatedHost other : simulation.hosts) {
            if (host.reachesAgentOf(other)) {
                if (other.docker.branch == branch
                        && other.docker.perceivedLeader().isPresent()) {
                    return true;
                }
                // Peers probe the managers on this host's behalf.
                reached |= otherVoters & simulation.networks.reachableFrom(scenario.swarmNetwork(), other.id);
            }
        }

        if (host.docker.branch.descendsFrom(branch)) {
            // An earlier force has already superseded that branch. While the branch has no leader, another force drops
            // no further changes.
            return false;
        }
        if (branch == host.docker.branch) {
            return Bits.count(reached) + 1 >= branch.store.quorum();
        }
        return reached != Bits.EMPTY || Bits.contains(quorum, host.id);
    }

    private boolean canContact(SimulatedHost host, SimulatedHost other) {
        return other != host && other.docker.isRunning() && (host.reaches(other) || host.reachesAgentOf(other));
    }

    /** Returns whether the host can verify that every service still runs where the last leader placed it. */
    private boolean isEveryServiceUp(SimulatedHost host) {
        Set<Integer> runningServices = new HashSet<>();
        for (SimulatedDocker other : simulation.daemons) {
            boolean managerReachable = other.isActiveManager() && host.reaches(other.host);
            boolean agentReachable = other.isRunning() && host.reachesAgentOf(other.host);
            if (managerReachable || agentReachable) {
                for (RaftStore.Task task : other.containers) {
                    if (host.docker.replica.isDesired(task)) {
                        runningServices.add(task.service());
                    }
                }
            }
        }
        // Without any service, a force interrupts nothing and is never needless.
        return !runningServices.isEmpty()
                && runningServices.size() == scenario.services().size()
                && simulation.scheduler.lastMoveAt < host.docker.branch.lastQuorumAt - TASK_MOVE_DETECTION_MILLIS;
    }

    /** Checks a force that the host's agent is issuing now. */
    void onAgentForce(SimulatedHost host) {
        SimulatedDocker docker = host.docker;
        Evidence evidence = evidenceByHost.get(host);
        boolean forcingOrLeading = docker.forcing || docker.branch.leader == docker;
        for (SimulatedDocker other : simulation.daemons) {
            boolean conflicts = other == docker ? forcingOrLeading : isCompetingForce(other, docker);
            if (conflicts) {
                boolean detectable = other == docker
                        || evidence.witnessMissing.hasLasted(DETECTION_MILLIS)
                        || evidence.hostReachable.get(other.host).hasLasted(DETECTION_MILLIS);
                reportWrongfulForce(
                        detectable, Violation.Kind.TWO_FORCES, "%s was forced, and then %s".formatted(other, host));
                return;
            }
        }
        long leaderlessMillis = simulation.time.now() - docker.branch.lastQuorumAt;
        boolean tooEarly = leaderlessMillis + EARLY_LOSS_MILLIS < patienceSeconds * 1000L;
        if (hasAnyQuorum()) {
            reportWrongfulForce(
                    evidence.quorumDetectable.hasLasted(DETECTION_MILLIS),
                    Violation.Kind.FORCE_DESPITE_QUORUM,
                    host + " was forced beside a quorum that lives or can form");
        } else if (tooEarly && evidence.allServicesRunning.hasLasted(RECOVERY_DETECTION_MILLIS)) {
            simulation.reportViolation(
                    Violation.Kind.NEEDLESS_FORCE,
                    "%s was forced after %d s, and every service ran".formatted(host, leaderlessMillis / 1000));
        }
    }

    private void reportWrongfulForce(boolean detectable, Violation.Kind kind, String text) {
        Exemption exemption = simulation.isSplit() ? Exemption.WITNESS_WITH_MINORITY : Exemption.HIDDEN_QUORUM;
        simulation.report(new Violation(kind, text, exemption.when(!detectable)));
    }

    /** Returns whether {@code other} is running and is being forced, or was forced, for the same loss of quorum. */
    private static boolean isCompetingForce(SimulatedDocker other, SimulatedDocker docker) {
        boolean hasForcedCluster = other.branch.forcedDaemon.equals(Optional.of(other)) && other.branch.leader != null;
        boolean separateBranch = other.branch != docker.branch && !docker.branch.descendsFrom(other.branch);
        return other.isRunning() && (other.forcing || (hasForcedCluster && separateBranch));
    }

    /** Returns a violation for each host that has no leader and can only regain one by a force. */
    List<Violation> findUnhealedHosts() {
        return simulation.hosts.stream()
                .filter(this::needsForce)
                .map(host -> new Violation(
                        Violation.Kind.UNHEALED,
                        host + " has no leader, and nobody does anything about it",
                        exemptionForNotForcing(host)))
                .toList();
    }

    private boolean needsForce(SimulatedHost host) {
        SimulatedDocker docker = host.docker;
        boolean lacksLeader =
                docker.isActiveManager() && docker.perceivedLeader().isEmpty();
        if (!lacksLeader || !host.canStartRepair() || !isResponsible(host) || hasAnyQuorum()) {
            return false;
        }
        long votes = 1 + reachableManagers(host).filter(RaftStore.Node::member).count();
        return votes < docker.replica.quorum();
    }

    private static Stream<RaftStore.Node> reachableManagers(SimulatedHost host) {
        return host.docker.replica.nodes().stream()
                .filter(node ->
                        node.host() != host && node.host().docker.isActiveManager() && host.reaches(node.host()));
    }

    private Optional<Exemption> exemptionForNotForcing(SimulatedHost host) {
        boolean refusedForData = simulation.hosts.stream().anyMatch(other -> other.isRefusing(Reason.DATA_AT_RISK));
        return Exemption.firstOf(
                Exemption.NO_WITNESS.when(lacksWitness(host)),
                Exemption.AGENT_UNREACHABLE.when(
                        reachableManagers(host).anyMatch(node -> !host.reachesAgentOf(node.host()))),
                Exemption.REPLICAS_WITH_DATA.when(refusedForData && scenario.hasReplicasWithData()),
                Exemption.DATA_MOVING.when(refusedForData && isDataMoving(host.docker)),
                Exemption.MEMBER_UNSEEN.when(
                        hasUnnoticedMember(host.docker) && host.isRefusing(Reason.QUORUM_STILL_POSSIBLE)),
                Exemption.NEWER_STATE_ELSEWHERE.when(knowsOfNewerState(host)
                        && simulation.hosts.stream().anyMatch(other -> other.isRefusing(Reason.BETTER_CANDIDATE))));
    }

    /** Returns whether a manager rejoined so close to the loss of the leader that the agent could not count it. */
    private boolean hasUnnoticedMember(SimulatedDocker docker) {
        return scenario.faults().stream()
                .anyMatch(fault -> fault.kind() == Fault.Kind.MANUAL_REJOIN
                        && Math.abs(docker.branch.lastQuorumAt - fault.startSecond() * 1000L) < DETECTION_MILLIS);
    }

    /** Returns whether a task with data was moving when the leader was lost. A move lasts until the old task ends. */
    private boolean isDataMoving(SimulatedDocker docker) {
        long gap = Math.abs(simulation.scheduler.lastDataMoveAt - docker.branch.lastQuorumAt);
        boolean oldTaskStillRuns = simulation.daemons.stream()
                .flatMap(other -> other.containers.stream())
                .anyMatch(task -> scenario.services().get(task.service()).hasData() && !docker.replica.isDesired(task));
        return gap <= TASK_MOVE_DETECTION_MILLIS || oldTaskStillRuns;
    }

    /** Returns whether the host is a MASTER, or reaches a MASTER that could delegate the heal to it. */
    private boolean isResponsible(SimulatedHost host) {
        return host.master
                || simulation.hosts.stream()
                        .anyMatch(
                                other -> other.master && host.reachesAgentOf(other) && !other.has(Fault.Kind.OBSERVE));
    }

    /**
     * Returns whether a reachable manager has a newer Raft state but cannot heal, so that a force would lose
     * changes.
     */
    private boolean knowsOfNewerState(SimulatedHost host) {
        for (SimulatedDocker other : simulation.daemons) {
            boolean canHeal = other.isRunning() && other.host.canStartRepair();
            if (other.replica == null || !host.reachesAgentOf(other.host) || canHeal) {
                continue;
            }
            // Another MASTER may take precedence, and its state may be the older one.
            for (SimulatedDocker candidate : simulation.daemons) {
                boolean mayForce = (candidate.host.master || candidate.host == host) && candidate.isActiveManager();
                if (mayForce
                        && (other.replica.index() > candidate.replica.index()
                                || other.branch.descendsFrom(candidate.branch))) {
                    return true;
                }
            }
        }
        return false;
    }
}
