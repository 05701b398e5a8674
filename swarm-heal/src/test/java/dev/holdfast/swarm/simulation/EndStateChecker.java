package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks the invariants that must hold once a simulated cluster has settled. While faults are active, each Swarm
 * whose agents can act must run its services. After all faults have ended, there must be a single Swarm with a
 * leader and all its managers, and no leftover of a repair, such as a drain or a pin (a temporary placement
 * constraint). The {@link ChangeChecker} verifies that the Swarm has kept every change.
 *
 * <p>Each {@link Violation} is reported with the first {@link Exemption} that applies, if any.
 * The simulation polls {@link #findViolations} while it waits for repairs, so that method only returns violations. In
 * contrast, {@link #tick} fails the run directly if a connection stays stalled.
 *
 * <p>Each forced recovery creates a separate Swarm, represented by a {@link RaftBranch}. A node has a session while it
 * is connected to the leader of its branch. To rejoin is to leave the Swarm and to join it under a new node ID.
 */
final class EndStateChecker {
    /** How long a connection between two managers may stay stalled after the network has recovered. */
    private static final int MAX_STALL_SECONDS = 60;

    /** How long an agent needs to notice a change and to persist it. */
    private static final int SECONDS_TO_RECORD_CHANGE = 15;

    private final Simulation simulation;
    private final Scenario scenario;
    private final MissingForceChecker missingForceChecker;

    /** Collects the result of the current call of {@link #findViolations}. */
    private final List<Violation> violations = new ArrayList<>();

    /** For how long each host's connection to the leader has been stalled, indexed by host number. */
    private final int[] stalledSeconds;

    /** For how long in total each host's agent had a leader and a writable disk, and so could save the join token. */
    private final int[] tokenVisibleSeconds;

    /**
     * The hosts that refused to restart Docker after their recovery. Their status shows the refusal only for an hour.
     */
    private final Set<SimulatedHost> refusedRestart = new HashSet<>();

    /** The hosts that have told the operator that they do not know whether their forced recovery succeeded. */
    private final Set<SimulatedHost> reportedUnknownResult = new HashSet<>();

    /**
     * For how long since its last forced recovery each host's agent could record that its node was the only manager.
     */
    private final int[] soleManagerSeconds;

    EndStateChecker(Simulation simulation) {
        this.simulation = simulation;
        this.scenario = simulation.scenario;
        this.missingForceChecker = new MissingForceChecker(simulation);
        this.soleManagerSeconds = new int[scenario.hosts() + 1];
        this.stalledSeconds = new int[scenario.hosts() + 1];
        this.tokenVisibleSeconds = new int[scenario.hosts() + 1];
    }

    /** Tracks the conditions that depend on a duration. Called once per simulated second. */
    void tick() {
        for (SimulatedHost host : simulation.hosts) {
            SimulatedDocker docker = host.docker;
            if (docker.forced == SimulatedDocker.Forced.BY_AGENT && host.isRefusing(Reason.WOULD_LOSE_QUORUM)) {
                refusedRestart.add(host);
            }
            if (docker.forced == SimulatedDocker.Forced.BY_AGENT && host.isRefusing(Reason.RESULT_UNKNOWN)) {
                reportedUnknownResult.add(host);
            }
            checkStalledConnection(host);

            boolean canSave =
                    host.isAgentRunning() && !host.has(Fault.Kind.READ_ONLY) && !host.has(Fault.Kind.DISK_FULL);
            if (canSave && docker.hasLeader()) {
                tokenVisibleSeconds[host.id]++;
            }
            if (docker.forcing) {
                soleManagerSeconds[host.id] = 0;
            } else if (canSave && docker.hasLeader() && docker.replica.memberCount() == 1) {
                soleManagerSeconds[host.id]++;
            }
        }
    }

    private void checkStalledConnection(SimulatedHost host) {
        SimulatedDocker docker = host.docker;
        SimulatedDocker leader = docker.branch.leader;
        boolean stalled = leader != null
                && host.canStartRepair()
                && host.reaches(leader.host)
                && simulation.raft.stalls.isStalled(host, leader.host);
        stalledSeconds[host.id] = stalled ? stalledSeconds[host.id] + 1 : 0;
        if (stalledSeconds[host.id] > MAX_STALL_SECONDS) {
            simulation.reportViolation(Violation.Kind.MANAGER_OUT, host + " waits for a stalled connection");
        }
    }

    /** Returns the violations in the current state, including exempt ones. */
    List<Violation> findViolations(boolean allFaultsEnded) {
        violations.clear();
        violations.addAll(missingForceChecker.findUnrecoveredHosts());
        List<RaftBranch> branchesWithLeader = simulation.raft.branches.stream()
                .filter(branch -> branch.leader != null)
                .toList();
        for (RaftBranch branch : branchesWithLeader) {
            List<SimulatedDocker> nodes = simulation.daemons.stream()
                    .filter(docker -> docker.hasSession && docker.branch == branch)
                    .toList();
            boolean allAgentsAvailable = nodes.stream().allMatch(docker -> docker.host.canStartRepair());
            boolean forcedNodePresent = branch.forcedDaemon.map(nodes::contains).orElse(true);
            // A Swarm that lacks an agent or its forced node is checked only after that fault has ended.
            if (allFaultsEnded || (allAgentsAvailable && forcedNodePresent)) {
                nodes.forEach(this::checkNode);
                branch.store.services().forEach(service -> checkService(branch, service));
            }
        }
        if (allFaultsEnded) {
            checkSwarm(branchesWithLeader);
        }
        return List.copyOf(violations);
    }

    private void checkSwarm(List<RaftBranch> branchesWithLeader) {
        if (branchesWithLeader.isEmpty()) {
            // If a host is excused for not recovering, its exemption also covers the missing leader.
            addViolation(
                    Violation.Kind.NOT_RECOVERED,
                    "there is no leader",
                    violations.stream()
                            .flatMap(violation -> violation.exemption().stream())
                            .findFirst());
            return;
        }
        // Agents keep two Swarms on purpose if the one to abandon has a quorum of several managers or holds changes
        // that would be lost, or if neither Swarm has the newer state.
        boolean forkKept = isAnyAgentRefusing(Reason.SPLIT_BRAIN_HAS_QUORUM, Reason.OBJECTS_WOULD_BE_LOST)
                || branchesWithLeader.stream()
                        .allMatch(branch -> branch.leader.host.isRefusing(Reason.SPLIT_BRAIN_TIED));
        if (branchesWithLeader.size() > 1) {
            addViolation(
                    Violation.Kind.TWO_SWARMS,
                    branchesWithLeader.stream().map(branch -> branch.leader).toList() + " lead",
                    Exemption.FEATURE_DISABLED.when(isRejoinDisabled()),
                    Exemption.FORK_KEPT.when(forkKept));
            return;
        }
        RaftBranch branch = branchesWithLeader.getFirst();
        checkManagers(branch);
        checkLeftovers(branch);
        violations.addAll(simulation.changeChecker.findDiscardedChanges(branch));
        simulation.hosts.stream()
                .filter(host -> !host.blockedAddresses.isEmpty())
                .forEach(host -> addViolation(
                        Violation.Kind.UNFINISHED_REPAIR,
                        host + " still blocks " + new TreeSet<>(host.blockedAddresses)));
    }

    private boolean isRejoinDisabled() {
        return !scenario.hasPeerChannel() || scenario.has(Scenario.Trait.NO_REJOIN);
    }

    private void checkManagers(RaftBranch branch) {
        for (SimulatedDocker docker : simulation.daemons.subList(0, scenario.managers())) {
            if (!docker.hasLeader()) {
                // Docker takes a manager back by itself only if the surviving branch still lists the manager, and is
                // the manager's own branch or a fork of it.
                boolean onUnrelatedBranch = docker.branch != branch && !branch.descendsFrom(docker.branch);
                boolean mustRejoin =
                        docker.stuckOutsideRaft || docker.findNodeIn(branch).isEmpty() || onUnrelatedBranch;
                addViolation(
                        Violation.Kind.MANAGER_OUT,
                        docker + " is not a manager",
                        Exemption.FEATURE_DISABLED.when(mustRejoin && isRejoinDisabled()),
                        Exemption.LEADER_UNSEEN.when(mustRejoin && tokenVisibleSeconds[docker.host.id] == 0),
                        Exemption.MEMBER_UNSEEN.when(joinedSupersededQuorum(docker, branch)
                                && (docker.host.isRefusing(Reason.REJOIN_REJECTED)
                                        || docker.host.isRefusing(Reason.INVENTORY_UNKNOWN))),
                        Exemption.REPLICAS_WITH_DATA.when(mustRejoin && scenario.hasReplicasWithData()));
            }
        }
    }

    /** Returns whether the operator joined the node to the old Raft group after a forced recovery had superseded it. */
    private boolean joinedSupersededQuorum(SimulatedDocker docker, RaftBranch branch) {
        return docker.findNodeIn(branch).isEmpty()
                && scenario.faults().stream()
                        .filter(fault -> fault.kind() == Fault.Kind.MANUAL_REJOIN && fault.host() == docker.host.id)
                        .anyMatch(fault -> fault.startSecond() * 1000L > branch.createdAt);
    }

    private void checkLeftovers(RaftBranch branch) {
        for (RaftStore.Node node : branch.store.nodes()) {
            boolean hostHasRejoined = !node.isCurrent() && node.host().docker.hasLeader();
            if (hostHasRejoined) {
                addViolation(
                        Violation.Kind.UNFINISHED_REPAIR,
                        "the old entry " + node.id() + " stays",
                        Exemption.FEATURE_DISABLED.when(scenario.has(Scenario.Trait.NO_REJOIN)),
                        exemptionForLostLabels(node.host()));
            }
        }
        for (RaftStore.Service service : branch.store.services()) {
            if (service.isPinned() && countRunningTasks(branch, service) > 0) {
                addViolation(Violation.Kind.UNFINISHED_REPAIR, service.id() + " stays pinned");
            }
        }
    }

    private void checkNode(SimulatedDocker docker) {
        docker.findNodeIn(docker.branch).ifPresent(node -> {
            checkOverlay(docker);
            checkStandaloneContainers(docker, node);
            checkLabelsAndAvailability(docker, node);
        });
    }

    private void checkOverlay(SimulatedDocker docker) {
        SimulatedHost host = docker.host;
        // Forcing a new cluster can damage the overlay network, so an agent must restart Docker every time afterward.
        // The restart resets both fields.
        if (docker.overlayBroken || docker.forced == SimulatedDocker.Forced.BY_AGENT) {
            addViolation(
                    Violation.Kind.OVERLAY_BROKEN,
                    docker + " was not restarted after its force",
                    exemptionForMissingRestart(docker));
        }
        // A node outside the gossip misses overlay routes, which matters here only if services publish ingress ports.
        boolean usesOverlay =
                scenario.has(Scenario.Trait.INGRESS) && !scenario.services().isEmpty();
        if (docker.gossipCutOffBy != null && usesOverlay) {
            addViolation(
                    Violation.Kind.OVERLAY_BROKEN,
                    docker + " is cut off from the gossip",
                    Exemption.FORCED_BY_OPERATOR.when(docker.branch.forcedByOperator),
                    Exemption.RECOVERING_MANAGER_UNAVAILABLE.when(missedResultOfItsForce(docker.gossipCutOffBy)),
                    exemptionForGivingUp(host, OperationChecker.Change.RESTART),
                    Exemption.FEATURE_DISABLED.when(!scenario.hasPeerChannel()),
                    Exemption.AGENT_UNREACHABLE.when(!host.reachesAgentOf(docker.gossipCutOffBy.host)),
                    Exemption.REPLICAS_WITH_DATA.when(isRefusedForReplicas(host)));
        }
        // A daemon that has dropped itself from the gossip and has no other peer lists no peers at all, so its agent
        // cannot detect the fault.
        boolean hasGossipPeer =
                simulation.daemons.stream().anyMatch(other -> other != docker && docker.gossipsWith(other));
        // With only two managers, neither may restart Docker, because the Swarm needs both votes. The agent must report
        // that instead.
        boolean mustAskOperator = docker.selfDropped
                && docker.isActive()
                && docker.branch.store.memberCount() == 2
                && host.isRefusing(Reason.WOULD_LOSE_QUORUM);
        if (docker.selfDropped && hasGossipPeer && usesOverlay && !mustAskOperator) {
            addViolation(
                    Violation.Kind.OVERLAY_BROKEN,
                    docker + " has dropped itself from the gossip",
                    exemptionForGivingUp(host, OperationChecker.Change.RESTART),
                    Exemption.FEATURE_DISABLED.when(
                            !scenario.hasPeerChannel() || (docker.stuckOutsideRaft && isRejoinDisabled())),
                    Exemption.AGENT_UNREACHABLE.when(
                            !host.reachesAgentOf(docker.branch.leader.host) && docker.branch.leader != docker),
                    Exemption.RESTART_COSTS_QUORUM.when(host.isRefusing(Reason.WOULD_LOSE_QUORUM)),
                    Exemption.REPLICAS_WITH_DATA.when(isRefusedForReplicas(host)));
        }
        if (!docker.staleLinks.isEmpty()) {
            addViolation(Violation.Kind.OVERLAY_BROKEN, docker + " has a stale VXLAN link");
        }
    }

    /** Returns whether the agents leave it to the operator to stop the host's tasks, which no pin could protect. */
    private boolean isRefusedForReplicas(SimulatedHost host) {
        return scenario.hasReplicasWithData()
                && (isAnyAgentRefusing(Reason.CANNOT_DRAIN) || host.isRefusing(Reason.DATA_AT_RISK));
    }

    private void checkStandaloneContainers(SimulatedDocker docker, RaftStore.Node node) {
        if (!scenario.has(Scenario.Trait.STANDALONE)) {
            return;
        }
        // Docker cannot attach the container on a drained node, so it is checked after the operator has ended the
        // drain.
        boolean isLeftStopped = !docker.standaloneRunning && !node.isDrainedByOperator();
        if (isLeftStopped || docker.stoppedContainerRunning) {
            addViolation(
                    Violation.Kind.UNFINISHED_REPAIR,
                    docker + " has a container that the restart has stopped or started",
                    Exemption.CONTAINER_UNSEEN.when(
                            simulation.operationChecker.unavailableAfterRestart.contains(docker.host)));
        }
        if (!docker.standaloneAttached) {
            addViolation(
                    Violation.Kind.UNFINISHED_REPAIR,
                    docker + " has a container that is off its network",
                    exemptionForGivingUp(docker.host, OperationChecker.Change.ATTACH));
        }
    }

    private void checkLabelsAndAvailability(SimulatedDocker docker, RaftStore.Node node) {
        SimulatedHost host = docker.host;
        if (!node.labels().contains(RaftStore.Node.USER_LABEL)) {
            addViolation(
                    Violation.Kind.UNFINISHED_REPAIR, docker + " has lost its labels", exemptionForLostLabels(host));
        }
        if (node.isDrainedByHoldfast() || node.isPaused()) {
            addViolation(
                    Violation.Kind.UNFINISHED_REPAIR,
                    docker + " stays drained or paused",
                    Exemption.REPLICAS_WITH_DATA.when(node.isPaused() && isRefusedForReplicas(host)));
        }
        if (docker.branch.drainedByOperator.contains(host) && !node.isDrainedByOperator()) {
            addViolation(Violation.Kind.UNFINISHED_REPAIR, docker + " has lost the operator's drain");
        }
    }

    private void checkService(RaftBranch branch, RaftStore.Service service) {
        long running = countRunningTasks(branch, service);
        int replicas = Bits.count(service.spec().hosts());
        // A stateful service may wait for its own node, but a stateless service must run even if it has a constraint.
        List<SimulatedDocker> eligible = branch.store.nodes().stream()
                .filter(node -> node.isReady()
                        && !node.isDrainedByOperator()
                        && (service.allows(node) || !service.spec().hasData()))
                .map(node -> node.host().docker)
                .toList();
        if (running > replicas) {
            addViolation(Violation.Kind.TWO_WRITERS, service.id() + " has too many tasks");
        } else if (running < replicas && !eligible.isEmpty()) {
            addViolation(
                    Violation.Kind.SERVICE_DOWN,
                    service.id() + " does not run",
                    exemptionForStoppedService(branch, service, eligible));
        }
    }

    /**
     * Returns the reason, if any, why the agents could not start the service. Swarm does not replace a task with the
     * restart policy {@code on-failure} that exited cleanly, and agents only have to restart the tasks that they
     * stopped.
     */
    private Optional<Exemption> exemptionForStoppedService(
            RaftBranch branch, RaftStore.Service service, List<SimulatedDocker> eligible) {
        List<String> completedTaskIds = branch.store.tasks().stream()
                .filter(task -> task.service() == service.number() && task.state() == TaskState.COMPLETE)
                .map(RaftStore.Task::id)
                .toList();
        boolean stoppedByOperator = completedTaskIds.stream().anyMatch(simulation.tasksStoppedByOperator::contains);
        boolean stoppedByOtherBranch = completedTaskIds.stream()
                .anyMatch(id -> simulation.scheduler.stoppedBy.getOrDefault(id, branch) != branch);
        Optional<SimulatedDocker> nodeWithoutOverlay =
                eligible.stream().filter(docker -> docker.overlayBroken).findFirst();
        return Exemption.firstOf(
                Exemption.FORCED_BY_OPERATOR.when(stoppedByOperator),
                Exemption.STOPPED_BY_OTHER_BRANCH.when(stoppedByOtherBranch),
                // The host that stopped the service must start it again, even if another host has forced a new cluster
                // since.
                simulation.hosts.stream()
                        .flatMap(host -> exemptionForGivingUp(host, OperationChecker.Change.START_SERVICE).stream())
                        .findFirst(),
                nodeWithoutOverlay.flatMap(this::exemptionForMissingRestart));
    }

    private long countRunningTasks(RaftBranch branch, RaftStore.Service service) {
        return simulation.daemons.stream()
                .filter(docker -> docker.hasSession && docker.branch == branch)
                .flatMap(docker -> docker.containers.stream())
                .filter(task -> task.service() == service.number())
                .count();
    }

    private Optional<Exemption> exemptionForMissingRestart(SimulatedDocker docker) {
        // With two members, the quorum needs both votes, so restarting either daemon loses it. Without a peer
        // channel, no agent confirms the other votes.
        boolean voteStillNeeded = docker.branch.store.memberCount() == 2
                || !scenario.hasPeerChannel()
                || docker.host.isRefusing(Reason.WOULD_LOSE_QUORUM);
        return Exemption.firstOf(
                exemptionForGivingUp(docker.host, OperationChecker.Change.RESTART),
                Exemption.FORCED_BY_OPERATOR.when(docker.forced == SimulatedDocker.Forced.BY_OPERATOR),
                // Another forced recovery has evicted the node. It is then repaired by a rejoin, which also recreates
                // its networks.
                Exemption.FEATURE_DISABLED.when(docker.stuckOutsideRaft && isRejoinDisabled()),
                Exemption.RECOVERING_MANAGER_UNAVAILABLE.when(
                        missedResultOfItsForce(docker) && reportedUnknownResult.contains(docker.host)),
                Exemption.RESTART_COSTS_QUORUM.when(refusedRestart.contains(docker.host) && voteStillNeeded));
    }

    /** Returns whether other managers rejoined before the agent could record the result of its forced recovery. */
    private boolean missedResultOfItsForce(SimulatedDocker docker) {
        return soleManagerSeconds[docker.host.id] < SECONDS_TO_RECORD_CHANGE
                && docker.host.isAgentRunning()
                && !docker.host.process.agent.knowsThatItForced();
    }

    private Optional<Exemption> exemptionForGivingUp(SimulatedHost host, OperationChecker.Change change) {
        return Exemption.GAVE_UP.when(simulation.operationChecker.wasRefusedRepeatedly(host, change));
    }

    private Optional<Exemption> exemptionForLostLabels(SimulatedHost host) {
        return Exemption.LABELS_LEFT_TO_OPERATOR.when(simulation.operationChecker.rejoinedWithoutLeader.contains(host)
                && isAnyAgentRefusing(Reason.LABELS_WOULD_BE_LOST));
    }

    private boolean isAnyAgentRefusing(Reason... reasons) {
        return simulation.hosts.stream().anyMatch(host -> host.isRefusing(reasons));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private void addViolation(Violation.Kind kind, String text, Optional<Exemption>... exemptions) {
        violations.add(new Violation(kind, text, Exemption.firstOf(exemptions)));
    }
}
