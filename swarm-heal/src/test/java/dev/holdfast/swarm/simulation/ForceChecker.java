package dev.holdfast.swarm.simulation;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks each forced recovery against the true state of the simulation. A forced recovery forks a new
 * {@link RaftBranch} (Raft group), and is wrong in three cases:
 *
 * <ol>
 *   <li>A new cluster has already been forced for the same loss of the quorum.
 *   <li>A quorum still exists or can form.
 *   <li>Every service is running, and the lost managers have not had enough time to return.
 * </ol>
 *
 * <p>An agent does not see the true state, so a wrong recovery is its fault only if it had evidence against it for long
 * enough. {@link #tick} tracks that evidence, and {@link #onAgentForce} evaluates it. Evidence includes an unreachable
 * witness: the device, usually the gateway, whose reachability shows that a host is not isolated.
 * {@link MissingForceChecker} finds the opposite mistake.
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

    /** How long after the operator's choice an agent may still start the forced recovery that follows from it. */
    private static final long ORDER_MILLIS = 180_000;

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

    /** The evidence against a forced recovery that one host's agent could have gathered. */
    private static final class Evidence {
        /** A quorum exists, and the host can detect it or cannot rule it out. */
        final Streak quorumDetectable;

        /** The host reaches no witness, and so may be the isolated one. */
        final Streak witnessMissing;

        /** The host can verify that every service runs, so a recovery is not urgent. */
        final Streak allServicesRunning;

        /** The host can contact the other host, and so would notice a forced recovery there. */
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

    /** When the operator chose the state of a host without a leader, which may then force once despite the other side. */
    private final Map<SimulatedHost, Long> orderedToForceAt = new HashMap<>();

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
            evidence.witnessMissing.update(host.lacksWitness());
            evidence.allServicesRunning.update(host.docker.isActiveManager() && isEveryServiceUp(host));
            evidence.quorumDetectable.update(
                    host.docker.hasLeader() || (host.docker.replica != null && mustSuspectQuorum(host)));
            for (SimulatedHost other : simulation.hosts) {
                evidence.hostReachable.get(other).update(canContact(host, other));
            }
        }
    }

    /** Restarts the detection time, because an operator's forced recovery is not announced to the agents. */
    void onOperatorForce(SimulatedHost forced) {
        for (Evidence evidence : evidenceByHost.values()) {
            evidence.hostReachable.get(forced).reset();
            evidence.witnessMissing.reset();
        }
    }

    void onChoice(SimulatedHost kept) {
        if (!kept.docker.hasLeader()) {
            orderedToForceAt.put(kept, simulation.time.now());
        }
    }

    /** Returns whether a quorum exists that the host can detect or, lacking a witness, cannot rule out. */
    private boolean mustSuspectQuorum(SimulatedHost host) {
        for (RaftBranch branch : simulation.raft.branches) {
            int quorumSet = simulation.raft.largestQuorumSet(branch);
            if (quorumSet != Bits.EMPTY && (host.lacksWitness() || canDetectQuorum(host, branch, quorumSet))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the host can detect the quorum, a {@link Bits} set, by itself or through its peers. */
    private boolean canDetectQuorum(SimulatedHost host, RaftBranch branch, int quorumSet) {
        int otherVoterSet = Bits.without(quorumSet, host.id);
        int reachedSet = otherVoterSet & simulation.networks.reachableFrom(scenario.swarmNetwork(), host.id);
        for (SimulatedHost other : simulation.hosts) {
            if (host.reachesAgentOf(other)) {
                if (other.docker.branch == branch
                        && other.docker.perceivedLeader().isPresent()) {
                    return true;
                }
                // Peers probe the managers on this host's behalf.
                reachedSet |= otherVoterSet & simulation.networks.reachableFrom(scenario.swarmNetwork(), other.id);
            }
        }

        if (host.docker.branch.descendsFrom(branch)) {
            // An earlier forced recovery has moved this host off that branch, so the branch's changes are already lost.
            // No reachable peer reports a leader there, so the branch is no reason to delay another recovery.
            return false;
        }
        if (branch == host.docker.branch) {
            // The host knows the size of its own branch's quorum, and adds its own vote.
            return Bits.count(reachedSet) + 1 >= branch.store.quorum();
        }
        // The branch stems from another host's forced recovery, which contact with any of its voters reveals.
        return reachedSet != Bits.EMPTY || Bits.contains(quorumSet, host.id);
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
        // If a task moved just before the leader was lost, the agent may not know where to look for the task.
        long lastMoveKnownAt = simulation.scheduler.lastMoveAt + TASK_MOVE_DETECTION_MILLIS;
        boolean placementKnown = lastMoveKnownAt < host.docker.branch.lastQuorumAt;
        // Without any service, a forced recovery interrupts nothing and is never needless.
        return !runningServices.isEmpty()
                && runningServices.size() == scenario.services().size()
                && placementKnown;
    }

    /** Checks a forced recovery that the host's agent is starting now. */
    void onAgentForce(SimulatedHost host) {
        if (scenario.has(Scenario.Trait.MANUAL_POLICY) && !host.hasHealRequest) {
            simulation.reportViolation(
                    Violation.Kind.FORCED_WITHOUT_REQUEST, host + " was forced under the policy manual");
        }
        host.hasHealRequest = false;
        Long orderedAt = orderedToForceAt.remove(host);
        if (orderedAt != null && simulation.time.now() - orderedAt < ORDER_MILLIS) {
            return;
        }
        Evidence evidence = evidenceByHost.get(host);
        Optional<SimulatedDocker> alreadyForced = simulation.daemons.stream()
                .filter(other -> isCompetingForce(other, host.docker))
                .findFirst();
        if (alreadyForced.isPresent()) {
            reportSecondForce(alreadyForced.get().host, host, evidence);
        } else if (simulation.raft.hasAnyQuorum()) {
            reportWrongfulForce(
                    evidence.quorumDetectable.hasLasted(DETECTION_MILLIS),
                    Violation.Kind.FORCE_DESPITE_QUORUM,
                    host + " was forced although a quorum exists or can form");
        } else {
            checkForceWasNeeded(host, evidence);
        }
    }

    private void reportSecondForce(SimulatedHost first, SimulatedHost second, Evidence evidence) {
        boolean detectable = first == second
                || evidence.witnessMissing.hasLasted(DETECTION_MILLIS)
                || evidence.hostReachable.get(first).hasLasted(DETECTION_MILLIS);
        reportWrongfulForce(
                detectable, Violation.Kind.TWO_FORCES, "%s was forced, and then %s".formatted(first, second));
    }

    private void checkForceWasNeeded(SimulatedHost host, Evidence evidence) {
        long leaderlessMillis = simulation.time.now() - host.docker.branch.lastQuorumAt;
        boolean tooEarly = leaderlessMillis + EARLY_LOSS_MILLIS < patienceSeconds * 1000L;
        if (tooEarly && evidence.allServicesRunning.hasLasted(RECOVERY_DETECTION_MILLIS)) {
            simulation.reportViolation(
                    Violation.Kind.NEEDLESS_FORCE,
                    "%s was forced after %d s, and every service ran".formatted(host, leaderlessMillis / 1000));
        }
    }

    /** Reports the violation, and exempts it if the agent could not have detected the problem and had no fence check. */
    private void reportWrongfulForce(boolean detectable, Violation.Kind kind, String text) {
        Exemption withoutPartition = simulation.hasIsolatedPorts() ? Exemption.PORTS_ISOLATED : Exemption.HIDDEN_QUORUM;
        Exemption exemption = simulation.isPartitioned() ? Exemption.WITNESS_WITH_MINORITY : withoutPartition;
        simulation.report(
                new Violation(kind, text, exemption.when(!detectable && !scenario.has(Scenario.Trait.FENCE_CHECK))));
    }

    /** Returns whether {@code other} is running and is being forced, or was forced, for the same loss of quorum. */
    private static boolean isCompetingForce(SimulatedDocker other, SimulatedDocker docker) {
        if (other == docker) {
            // The agent forces again while its first request is still running, or forces a node that already leads.
            return docker.forcing || docker.branch.leader == docker;
        }
        boolean hasForcedCluster = other.branch.forcedDaemon.equals(Optional.of(other)) && other.branch.leader != null;
        boolean separateBranch = other.branch != docker.branch && !docker.branch.descendsFrom(other.branch);
        return other.isRunning() && (other.forcing || (hasForcedCluster && separateBranch));
    }
}
