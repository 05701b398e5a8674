package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.reason.Reason;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Checks the invariants that must hold once a simulated cluster has settled. While faults are active, each Swarm
 * whose agents can act must run its services. After all faults have ended, there must be a single Swarm with a
 * leader and all its managers, no pin, drain or other leftover of a repair, and a report of every dropped
 * change.
 */
final class EndJudge {
    /** How long a connection between two managers may stay stalled after the network has recovered. */
    private static final int MAX_STALL_SECONDS = 60;

    /** How long an agent needs to notice a change and to persist it. */
    private static final int SECONDS_TO_RECORD_CHANGE = 15;

    private final Simulation simulation;
    private final Scenario scenario;
    private final List<Harm> violations = new ArrayList<>();
    /** For how long each host's connection to the leader has been stalled, indexed by host number. */
    private final int[] stalledSeconds;
    /** For how long each host's agent could see the operator's config while a manager was lost. */
    private final int[] configVisibleSeconds;
    /** Whether any agent has had time to record the config, and must therefore report its loss. */
    private boolean configSeen;

    /** The hosts that refused to restart Docker after their force. Their status shows the refusal only for an hour. */
    private final Set<Host> refusedRestart = new HashSet<>();

    EndJudge(Simulation simulation) {
        this.simulation = simulation;
        this.scenario = simulation.scenario;
        this.stalledSeconds = new int[scenario.hosts() + 1];
        this.configVisibleSeconds = new int[scenario.hosts() + 1];
    }

    /** Tracks the conditions that depend on a duration. Called once per simulated second. */
    void second() {
        for (Host host : simulation.hosts) {
            Docker docker = host.docker;
            if (docker.forced == Docker.Forced.BY_AGENT && host.refuses(Reason.WOULD_LOSE_QUORUM)) {
                refusedRestart.add(host);
            }
            Docker leader = docker.branch.leader;
            boolean stalled = leader != null
                    && host.mayBegin()
                    && host.reaches(leader.host)
                    && simulation.raft.isStalled(host, leader.host);
            stalledSeconds[host.id] = stalled ? stalledSeconds[host.id] + 1 : 0;
            if (stalledSeconds[host.id] > MAX_STALL_SECONDS) {
                simulation.blame(Harm.Kind.MANAGER_OUT, host + " waits for a stalled connection");
            }
            boolean configVisible = docker.isLed()
                    && docker.copy.hasConfig()
                    && host.canAct()
                    && !host.has(Fault.Kind.DISK_FULL)
                    && Bits.count(docker.branch.reached) < docker.copy.members();
            configVisibleSeconds[host.id] = configVisible ? configVisibleSeconds[host.id] + 1 : 0;
            configSeen |= configVisibleSeconds[host.id] >= SECONDS_TO_RECORD_CHANGE;
        }
    }

    /** Returns the violations in the current state, including exempt ones. */
    List<Harm> judge(boolean allFaultsEnded) {
        violations.clear();
        violations.addAll(simulation.forces.unhealed());
        List<Branch> branchesWithLeader = simulation.raft.branches.stream()
                .filter(branch -> branch.leader != null)
                .toList();
        for (Branch branch : branchesWithLeader) {
            List<Docker> nodes = simulation.engines.stream()
                    .filter(docker -> docker.session && docker.branch == branch)
                    .toList();
            boolean allAgentsAvailable = nodes.stream().allMatch(docker -> docker.host.mayBegin());
            boolean forcedNodePresent = branch.root.map(nodes::contains).orElse(true);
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

    private void checkSwarm(List<Branch> branchesWithLeader) {
        if (branchesWithLeader.isEmpty()) {
            addViolation(
                    Harm.Kind.UNHEALED,
                    "there is no leader",
                    violations.stream()
                            .flatMap(violation -> violation.excuse().stream())
                            .findFirst());
            return;
        }
        boolean forkKept = isAnyAgentRefusing(Reason.FORK_IS_A_QUORUM, Reason.WOULD_BE_LOST)
                || branchesWithLeader.stream()
                        .allMatch(branch -> branch.leader.host.refuses(Reason.FORKS_OF_EQUAL_AGE));
        if (branchesWithLeader.size() > 1) {
            addViolation(
                    Harm.Kind.TWO_SWARMS,
                    branchesWithLeader.stream().map(branch -> branch.leader).toList() + " lead",
                    Excuse.SWITCHED_OFF.when(isRejoinDisabled()),
                    Excuse.FORK_KEPT.when(forkKept));
            return;
        }
        Branch branch = branchesWithLeader.getFirst();
        checkManagers(branch);
        checkLeftovers(branch);
        checkDroppedConfig(branch);
    }

    private boolean isRejoinDisabled() {
        return !scenario.hasPeerChannel() || scenario.has(Scenario.Trait.NO_REJOIN);
    }

    private void checkManagers(Branch branch) {
        for (Docker docker : simulation.engines.subList(0, scenario.managers())) {
            if (!docker.isLed()) {
                boolean mustRejoin = docker.limbo
                        || docker.findNodeIn(branch).isEmpty()
                        || (docker.branch != branch && !branch.follows(docker.branch));
                addViolation(
                        Harm.Kind.MANAGER_OUT,
                        docker + " is no manager",
                        Excuse.SWITCHED_OFF.when(mustRejoin && isRejoinDisabled()),
                        Excuse.REPLICAS_WITH_DATA.when(mustRejoin && scenario.hasReplicasWithData()));
            }
        }
    }

    private void checkLeftovers(Branch branch) {
        for (Store.Node node : branch.store.nodes()) {
            if (!node.isCurrent() && node.host().docker.isLed()) {
                addViolation(
                        Harm.Kind.HALF_DONE,
                        "the old entry " + node.id() + " stays",
                        Excuse.SWITCHED_OFF.when(scenario.has(Scenario.Trait.NO_REJOIN)),
                        exemptionForLostLabels(node.host()));
            }
        }
        for (Store.Service service : branch.store.services()) {
            if (service.isPinned() && countRunningTasks(branch, service) > 0) {
                addViolation(Harm.Kind.HALF_DONE, service.id() + " stays pinned");
            }
        }
    }

    private void checkDroppedConfig(Branch branch) {
        if (!branch.store.hasConfig() && simulation.raft.branches.stream().anyMatch(other -> other.store.hasConfig())) {
            boolean reported = simulation.hosts.stream()
                    .anyMatch(host -> host.isAttended() && host.process.agent.namesDroppedConfig());
            addViolation(
                    Harm.Kind.CHANGE_DROPPED,
                    "the config is gone",
                    Excuse.CHANGE_NAMED.when(reported),
                    Excuse.CHANGE_UNSEEN.when(!configSeen),
                    Excuse.SWITCHED_OFF.when(
                            isRejoinDisabled() && simulation.engines.stream().anyMatch(docker -> docker.limbo)));
        }
    }

    private void checkNode(Docker docker) {
        docker.findNodeIn(docker.branch).ifPresent(node -> {
            checkOverlay(docker);
            checkStandaloneContainers(docker);
            checkLabelsAndAvailability(docker, node);
        });
    }

    private void checkOverlay(Docker docker) {
        Host host = docker.host;
        if (docker.networkDead || docker.forced == Docker.Forced.BY_AGENT) {
            addViolation(
                    Harm.Kind.OVERLAY_BROKEN,
                    docker + " was not restarted after its force",
                    exemptionForMissingRestart(docker));
        }
        if (docker.cutOffBy != null
                && scenario.has(Scenario.Trait.INGRESS)
                && !scenario.services().isEmpty()) {
            addViolation(
                    Harm.Kind.OVERLAY_BROKEN,
                    docker + " is cut off from the gossip",
                    Excuse.FORCED_BY_HAND.when(docker.branch.byHand),
                    exemptionForGivingUp(host, CallJudge.Change.RESTART),
                    Excuse.SWITCHED_OFF.when(!scenario.hasPeerChannel()),
                    Excuse.AGENT_SILENT.when(!host.canAsk(docker.cutOffBy.host)),
                    Excuse.REPLICAS_WITH_DATA.when(
                            scenario.hasReplicasWithData() && host.refuses(Reason.CANNOT_RESTART)));
        }
        if (!docker.links.isEmpty()) {
            addViolation(Harm.Kind.OVERLAY_BROKEN, docker + " has a stale VXLAN link");
        }
    }

    private void checkStandaloneContainers(Docker docker) {
        if (!scenario.has(Scenario.Trait.STANDALONE)) {
            return;
        }
        if (!docker.standaloneRuns || docker.retiredRuns) {
            addViolation(
                    Harm.Kind.HALF_DONE,
                    docker + " has a container that the restart has stopped or started",
                    Excuse.CONTAINER_UNSEEN.when(simulation.calls.lookedLate.contains(docker.host)));
        }
        if (!docker.standaloneAttached) {
            addViolation(Harm.Kind.HALF_DONE, docker + " has a container that is off its network");
        }
    }

    private void checkLabelsAndAvailability(Docker docker, Store.Node node) {
        Host host = docker.host;
        if (!node.labels().contains(Store.Node.OWN)) {
            addViolation(Harm.Kind.HALF_DONE, docker + " has lost its labels", exemptionForLostLabels(host));
        }
        if (node.isDrainedByHoldfast()) {
            addViolation(Harm.Kind.HALF_DONE, docker + " stays drained");
        }
        if (docker.branch.drained.contains(host) && !node.isDrainedByOperator()) {
            addViolation(Harm.Kind.HALF_DONE, docker + " has lost the operator's drain");
        }
    }

    private void checkService(Branch branch, Store.Service service) {
        long running = countRunningTasks(branch, service);
        int replicas = Bits.count(service.spec().hosts());
        List<Docker> eligible = branch.store.nodes().stream()
                .filter(node -> node.isReady()
                        && !node.isDrainedByOperator()
                        && (service.allows(node) || !service.spec().hasData()))
                .map(node -> node.host().docker)
                .toList();
        if (running > replicas) {
            addViolation(Harm.Kind.TWO_WRITERS, service.id() + " has too many tasks");
        } else if (running < replicas && !eligible.isEmpty()) {
            List<String> completed = branch.store.tasks().stream()
                    .filter(task ->
                            task.service() == service.number() && task.state().equals("complete"))
                    .map(Store.Task::id)
                    .toList();
            addViolation(
                    Harm.Kind.SERVICE_DOWN,
                    service.id() + " does not run",
                    Excuse.FORCED_BY_HAND.when(completed.stream().anyMatch(simulation.stoppedByHand::contains)),
                    Excuse.STOPPED_BY_RIVAL.when(completed.stream()
                            .anyMatch(id -> simulation.scheduler.stoppedBy.getOrDefault(id, branch) != branch)),
                    branch.root.flatMap(forced -> exemptionForGivingUp(forced.host, CallJudge.Change.REFRESH)),
                    eligible.stream()
                            .filter(docker -> docker.networkDead)
                            .findFirst()
                            .flatMap(this::exemptionForMissingRestart));
        }
    }

    private long countRunningTasks(Branch branch, Store.Service service) {
        return simulation.engines.stream()
                .filter(docker -> docker.session && docker.branch == branch)
                .flatMap(docker -> docker.containers.stream())
                .filter(task -> task.service() == service.number())
                .count();
    }

    private Optional<Excuse> exemptionForMissingRestart(Docker docker) {
        return Excuse.first(
                exemptionForGivingUp(docker.host, CallJudge.Change.RESTART),
                Excuse.FORCED_BY_HAND.when(docker.forced == Docker.Forced.BY_HAND),
                Excuse.RESTART_COSTS_QUORUM.when(refusedRestart.contains(docker.host)
                        && (docker.branch.store.members() == 2 || docker.host.refuses(Reason.WOULD_LOSE_QUORUM))));
    }

    private Optional<Excuse> exemptionForGivingUp(Host host, CallJudge.Change change) {
        return Excuse.GAVE_UP.when(simulation.calls.wasRefused(host, change));
    }

    private Optional<Excuse> exemptionForLostLabels(Host host) {
        return Excuse.LABELS_LEFT_TO_A_PERSON.when(
                simulation.calls.leaderless.contains(host) && isAnyAgentRefusing(Reason.LABELS_WOULD_BE_LOST));
    }

    private boolean isAnyAgentRefusing(Reason... reasons) {
        return simulation.hosts.stream().anyMatch(host -> host.refuses(reasons));
    }

    @SafeVarargs
    @SuppressWarnings("varargs")
    private void addViolation(Harm.Kind kind, String text, Optional<Excuse>... exemptions) {
        violations.add(new Harm(kind, text, Excuse.first(exemptions)));
    }
}
