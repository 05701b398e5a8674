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
 * <p>A wrongful force is the agent's fault only if the agent had evidence against it for {@link #TO_NOTICE}:
 * either the other managers were reachable, or the witness was not. The witness is a device, usually the
 * gateway, whose reachability shows that a host is not isolated.
 */
final class ForceJudge {

    /** The maximum age of an agent's last poll before an operation. The agent cannot know of later events. */
    static final long TO_NOTICE = 6000;

    /** How much earlier than the other managers an agent may have lost contact with the leader. */
    private static final long EARLY_LOSS_MILLIS = 60_000;

    /** How long an agent may need to report that Docker is back: a poll starts after 10 s and may take 20 s. */
    private static final long RECOVERY_DETECTION_MILLIS = 40_000;

    /** How long it takes until every agent knows the new location of a task. */
    static final long TOLD_WITHIN = 15_000;

    /** Measures for how long a condition has been continuously true, on one host's clock. */
    private static final class Streak {
        private final Host host;
        private boolean active;
        private long startedAt;

        Streak(Host host) {
            this.host = host;
        }

        void update(boolean condition) {
            if (condition && !active) {
                startedAt = host.ownMillis();
            }
            active = condition;
        }

        void reset() {
            active = false;
        }

        boolean hasLasted(long millis) {
            return active && host.ownMillis() - startedAt >= millis;
        }
    }

    /** The evidence against a force that one host's agent could have gathered. */
    private static final class Evidence {
        final Streak quorumDetectable;
        final Streak witnessMissing;
        final Streak allServicesRunning;
        final Map<Host, Streak> hostReachable = new HashMap<>();

        Evidence(Host host, List<Host> allHosts) {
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

    private final Map<Host, Evidence> evidenceByHost = new HashMap<>();

    ForceJudge(Simulation simulation, int patienceSeconds) {
        this.simulation = simulation;
        this.scenario = simulation.scenario;
        this.patienceSeconds = patienceSeconds;
        simulation.hosts.forEach(host -> evidenceByHost.put(host, new Evidence(host, simulation.hosts)));
    }

    /** Updates each host's evidence. Called once per simulated second. */
    void second() {
        for (Host host : simulation.hosts) {
            Evidence evidence = evidenceByHost.get(host);
            evidence.witnessMissing.update(lacksWitness(host));
            evidence.allServicesRunning.update(host.docker.listens() && isEveryServiceUp(host));
            evidence.quorumDetectable.update(
                    host.docker.isLed() || (host.docker.copy != null && mustSuspectQuorum(host)));
            for (Host other : simulation.hosts) {
                evidence.hostReachable.get(other).update(canContact(host, other));
            }
        }
    }

    /** Restarts the detection time, because an operator's force is not announced to the agents. */
    void byHand(Host forced) {
        for (Evidence evidence : evidenceByHost.values()) {
            evidence.hostReachable.get(forced).reset();
            evidence.witnessMissing.reset();
        }
    }

    /** Returns whether the host reaches no witness on the Swarm's network, and so may be isolated. */
    private boolean lacksWitness(Host host) {
        return scenario.asked() != scenario.swarm()
                || !simulation.networks.linked(scenario.asked(), host.id, Networks.WITNESS);
    }

    private boolean hasAnyQuorum() {
        return simulation.raft.branches.stream().anyMatch(branch -> simulation.raft.quorum(branch) != 0);
    }

    /** Returns whether a quorum exists that the host can detect or, lacking a witness, cannot rule out. */
    private boolean mustSuspectQuorum(Host host) {
        for (Branch branch : simulation.raft.branches) {
            int quorum = simulation.raft.quorum(branch);
            if (quorum != 0 && (lacksWitness(host) || canDetectQuorum(host, branch, quorum))) {
                return true;
            }
        }
        return false;
    }

    /** Returns whether the host can detect the quorum, a {@link Bits} set, by itself or through its peers. */
    private boolean canDetectQuorum(Host host, Branch branch, int quorum) {
        int reached = quorum & simulation.networks.linkedTo(scenario.swarm(), host.id) & ~Bits.of(host.id);
        for (Host other : simulation.hosts) {
            if (host.canAsk(other)) {
                if (other.docker.branch == branch && other.docker.leader().isPresent()) {
                    return true;
                }
                // Peers probe the managers on this host's behalf.
                reached |= quorum & simulation.networks.linkedTo(scenario.swarm(), other.id) & ~Bits.of(host.id);
            }
        }

        if (host.docker.branch.follows(branch)) {
            // An earlier force has already superseded that branch. While the branch has no leader, another force drops
            // no further changes.
            return false;
        }
        if (branch == host.docker.branch) {
            return Bits.count(reached) + 1 >= branch.store.quorum();
        }
        return reached != 0 || Bits.has(quorum, host.id);
    }

    private boolean canContact(Host host, Host other) {
        return other != host && other.docker.runs() && (host.reaches(other) || host.canAsk(other));
    }

    /** Returns whether the host can verify that every service still runs where the last leader placed it. */
    private boolean isEveryServiceUp(Host host) {
        Set<Integer> runningServices = new HashSet<>();
        for (Docker other : simulation.engines) {
            boolean managerReachable = other.listens() && host.reaches(other.host);
            boolean agentReachable = other.runs() && host.canAsk(other.host);
            if (managerReachable || agentReachable) {
                for (Store.Task task : other.containers) {
                    if (host.docker.copy.wants(task)) {
                        runningServices.add(task.service());
                    }
                }
            }
        }
        // Without any service, a force interrupts nothing and is never needless.
        return !runningServices.isEmpty()
                && runningServices.size() == scenario.services().size()
                && simulation.scheduler.movedAt < host.docker.branch.ledAt - TOLD_WITHIN;
    }

    /** Checks a force that the host's agent is issuing now. */
    void force(Host host) {
        Docker docker = host.docker;
        Evidence evidence = evidenceByHost.get(host);
        boolean forcingOrLeading = docker.forcing || docker.branch.leader == docker;
        for (Docker other : simulation.engines) {
            boolean conflicts = other == docker ? forcingOrLeading : isCompetingForce(other, docker);
            if (conflicts) {
                boolean detectable = other == docker
                        || evidence.witnessMissing.hasLasted(TO_NOTICE)
                        || evidence.hostReachable.get(other.host).hasLasted(TO_NOTICE);
                reportWrongfulForce(
                        detectable, Harm.Kind.TWO_FORCES, "%s was forced, and then %s".formatted(other, host));
                return;
            }
        }
        long leaderlessMillis = simulation.time.now() - docker.branch.ledAt;
        boolean tooEarly = leaderlessMillis + EARLY_LOSS_MILLIS < patienceSeconds * 1000L;
        if (hasAnyQuorum()) {
            reportWrongfulForce(
                    evidence.quorumDetectable.hasLasted(TO_NOTICE),
                    Harm.Kind.LIVING_QUORUM,
                    host + " was forced beside a quorum that lives or can form");
        } else if (tooEarly && evidence.allServicesRunning.hasLasted(RECOVERY_DETECTION_MILLIS)) {
            simulation.blame(
                    Harm.Kind.NEEDLESS,
                    "%s was forced after %d s, and every service ran".formatted(host, leaderlessMillis / 1000));
        }
    }

    private void reportWrongfulForce(boolean detectable, Harm.Kind kind, String text) {
        Excuse exemption = simulation.isSplit() ? Excuse.WITNESS_WITH_MINORITY : Excuse.HIDDEN_QUORUM;
        simulation.judge(new Harm(kind, text, exemption.when(!detectable)));
    }

    /** Returns whether {@code other} is running and is being forced, or was forced, for the same loss of quorum. */
    private static boolean isCompetingForce(Docker other, Docker docker) {
        boolean hasForcedCluster = other.branch.root.equals(Optional.of(other)) && other.branch.leader != null;
        boolean separateBranch = other.branch != docker.branch && !docker.branch.follows(other.branch);
        return other.runs() && (other.forcing || (hasForcedCluster && separateBranch));
    }

    /** Returns a violation for each host that has no leader and can only regain one by a force. */
    List<Harm> unhealed() {
        return simulation.hosts.stream()
                .filter(this::needsForce)
                .map(host -> new Harm(
                        Harm.Kind.UNHEALED,
                        host + " has no leader, and nobody does anything about it",
                        exemptionForNotForcing(host)))
                .toList();
    }

    private boolean needsForce(Host host) {
        Docker docker = host.docker;
        return docker.listens()
                && docker.leader().isEmpty()
                && host.mayBegin()
                && isResponsible(host)
                && !hasAnyQuorum()
                && reachableManagers(host).filter(Store.Node::member).count() + 1 < docker.copy.quorum();
    }

    private static Stream<Store.Node> reachableManagers(Host host) {
        return host.docker.copy.nodes().stream()
                .filter(node -> node.host() != host && node.host().docker.listens() && host.reaches(node.host()));
    }

    private Optional<Excuse> exemptionForNotForcing(Host host) {
        boolean refusedForData = simulation.hosts.stream().anyMatch(other -> other.refuses(Reason.DATA_AT_RISK));
        return Excuse.first(
                Excuse.NO_WITNESS.when(lacksWitness(host)),
                Excuse.AGENT_SILENT.when(reachableManagers(host).anyMatch(node -> !host.canAsk(node.host()))),
                Excuse.REPLICAS_WITH_DATA.when(refusedForData && scenario.hasReplicasWithData()),
                Excuse.DATA_MOVING.when(refusedForData && isDataMoving(host.docker)),
                Excuse.MEMBER_UNSEEN.when(
                        hasUnnoticedMember(host.docker) && host.refuses(Reason.QUORUM_STILL_POSSIBLE)),
                Excuse.NEWER_COPY_UNFIT.when(knowsOfNewerState(host)
                        && simulation.hosts.stream().anyMatch(other -> other.refuses(Reason.BETTER_CANDIDATE))));
    }

    /** Returns whether a manager rejoined so close to the loss of the leader that the agent could not count it. */
    private boolean hasUnnoticedMember(Docker docker) {
        return scenario.faults().stream()
                .anyMatch(fault -> fault.kind() == Fault.Kind.REJOINED
                        && Math.abs(docker.branch.ledAt - fault.at() * 1000L) < TO_NOTICE);
    }

    /** Returns whether a task with data was moving when the leader was lost. A move lasts until the old task ends. */
    private boolean isDataMoving(Docker docker) {
        return Math.abs(simulation.scheduler.dataMovedAt - docker.branch.ledAt) <= TOLD_WITHIN
                || simulation.engines.stream()
                        .flatMap(other -> other.containers.stream())
                        .anyMatch(
                                task -> scenario.services().get(task.service()).hasData() && !docker.copy.wants(task));
    }

    /** Returns whether the host is a MASTER, or reaches a MASTER that could delegate the heal to it. */
    private boolean isResponsible(Host host) {
        return host.master
                || simulation.hosts.stream()
                        .anyMatch(other -> other.master && host.canAsk(other) && !other.has(Fault.Kind.OBSERVE));
    }

    /**
     * Returns whether a reachable manager has a newer Raft state but cannot heal, so that a force would lose
     * changes.
     */
    private boolean knowsOfNewerState(Host host) {
        for (Docker other : simulation.engines) {
            boolean canHeal = other.runs() && other.host.mayBegin();
            if (other.copy == null || !host.canAsk(other.host) || canHeal) {
                continue;
            }
            // Another MASTER may take precedence, and its state may be the older one.
            for (Docker candidate : simulation.engines) {
                boolean mayForce = (candidate.host.master || candidate.host == host) && candidate.listens();
                if (mayForce
                        && (other.copy.index() > candidate.copy.index() || other.branch.follows(candidate.branch))) {
                    return true;
                }
            }
        }
        return false;
    }
}
