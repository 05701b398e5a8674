package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Finds the hosts of a settled {@link Simulation} that should have forced a new cluster but did not. A manager should
 * do so if no quorum can form anywhere, its agent is able to act, and it is the VRRP MASTER or reaches one.
 *
 * <p>Agents rightly refuse a recovery that could cause a split-brain or lose data. The violation then carries an
 * {@link Exemption}, but only if the true state of the simulation confirms the risk. A daemon's replica is its local
 * copy of the Raft state, and its branch is its Raft group.
 */
final class MissingForceChecker {
    private final Simulation simulation;
    private final Scenario scenario;

    MissingForceChecker(Simulation simulation) {
        this.simulation = simulation;
        this.scenario = simulation.scenario;
    }

    /** Returns a violation for each host that has no leader and can only regain one by a forced recovery. */
    List<Violation> findUnrecoveredHosts() {
        return simulation.hosts.stream()
                .filter(this::needsForce)
                .map(host -> new Violation(
                        Violation.Kind.NOT_RECOVERED,
                        host + " has no leader, and no agent recovers the quorum",
                        exemptionForNotForcing(host)))
                .toList();
    }

    private boolean needsForce(SimulatedHost host) {
        SimulatedDocker docker = host.docker;
        boolean lacksLeader =
                docker.isActiveManager() && docker.perceivedLeader().isEmpty();
        if (!lacksLeader
                || !host.canAct()
                || !host.mayForceAutomatically()
                || !isResponsible(host)
                || simulation.raft.hasAnyQuorum()) {
            return false;
        }
        // If the host and the members that it reaches make a majority, its agent must wait for an election instead.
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
        boolean deferredToNewerState =
                simulation.hosts.stream().anyMatch(other -> other.isRefusing(Reason.BETTER_CANDIDATE))
                        || host.isRefusing(Reason.MANAGER_MAY_BE_BLOCKED);
        boolean managerLacksAgent = reachableManagers(host).anyMatch(node -> !host.reachesAgentOf(node.host()));
        return Exemption.firstOf(
                Exemption.NO_WITNESS.when(host.lacksWitness()),
                Exemption.AGENT_UNREACHABLE.when(managerLacksAgent),
                Exemption.REPLICAS_WITH_DATA.when(refusedForData && scenario.hasReplicasWithData()),
                Exemption.DATA_MOVING.when(refusedForData && (isDataMoving(host.docker) || hasMissedDataMove(host))),
                Exemption.MEMBER_UNSEEN.when(
                        hasUnnoticedMember(host.docker) && host.isRefusing(Reason.QUORUM_STILL_POSSIBLE)),
                Exemption.LEADER_UNSEEN.when(host.docker.branch.lastQuorumAt == 0),
                Exemption.NEWER_STATE_ELSEWHERE.when(knowsOfNewerState(host) && deferredToNewerState));
    }

    /** Returns whether a manager rejoined so close to the loss of the leader that the agent could not count it. */
    private boolean hasUnnoticedMember(SimulatedDocker docker) {
        return scenario.faults().stream()
                .anyMatch(fault -> fault.kind() == Fault.Kind.MANUAL_REJOIN
                        && Math.abs(docker.branch.lastQuorumAt - fault.startSecond() * 1000L)
                                < ForceChecker.DETECTION_MILLIS);
    }

    /** Returns whether a stateful task was moving when the leader was lost: the old one runs, or the new one waits. */
    private boolean isDataMoving(SimulatedDocker docker) {
        long gap = Math.abs(simulation.scheduler.lastDataMoveAt - docker.branch.lastQuorumAt);
        boolean oldTaskStillRuns = simulation.daemons.stream()
                .flatMap(other -> other.containers.stream())
                .anyMatch(task -> scenario.services().get(task.service()).hasData() && !docker.replica.isDesired(task));
        boolean newTaskWaits = docker.replica.tasks().stream()
                .filter(task -> scenario.services().get(task.service()).hasData())
                .anyMatch(task -> task.desired() && task.node().isPresent() && !task.hasRun());
        return gap <= ForceChecker.TASK_MOVE_DETECTION_MILLIS || oldTaskStillRuns || newTaskWaits;
    }

    /** Returns whether the agent was down from the last move of a stateful task until the leader was lost. */
    private boolean hasMissedDataMove(SimulatedHost host) {
        long noticeableAt = simulation.scheduler.lastDataMoveAt + ForceChecker.TASK_MOVE_DETECTION_MILLIS;
        return scenario.faults().stream()
                .filter(fault -> fault.kind() == Fault.Kind.AGENT_DOWN && fault.host() == host.id)
                .anyMatch(fault -> fault.startSecond() * 1000L <= noticeableAt
                        && (fault.startSecond() + fault.durationSeconds()) * 1000L >= host.docker.branch.lastQuorumAt);
    }

    /** Returns whether the host is a MASTER, or reaches a MASTER that could delegate the recovery to it. */
    private boolean isResponsible(SimulatedHost host) {
        return host.master
                || simulation.hosts.stream()
                        .anyMatch(other -> other.master && host.reachesAgentOf(other) && other.mayForceAutomatically());
    }

    /**
     * Returns whether a reachable manager has a newer Raft state but cannot perform the recovery, so that forcing a new
     * cluster here would lose changes.
     */
    private boolean knowsOfNewerState(SimulatedHost host) {
        for (SimulatedDocker other : simulation.daemons) {
            boolean canRecover = other.isRunning() && other.host.canStartRepair();
            if (other.replica == null || !host.reachesAgentOf(other.host) || canRecover) {
                continue;
            }
            // Any MASTER may be chosen to force instead of this host. If that MASTER has an older state than the
            // other manager, it refuses, and this host stays without a leader too.
            for (SimulatedDocker candidate : simulation.daemons) {
                boolean mayForce = (candidate.host.master || candidate.host == host) && candidate.isActiveManager();
                if (mayForce && hasNewerState(other, candidate)) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasNewerState(SimulatedDocker docker, SimulatedDocker other) {
        return docker.replica.index() > other.replica.index() || docker.branch.descendsFrom(other.branch);
    }
}
