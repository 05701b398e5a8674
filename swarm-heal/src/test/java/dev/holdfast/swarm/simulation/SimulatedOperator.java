package dev.holdfast.swarm.simulation;

import java.util.List;
import java.util.Optional;

/**
 * Performs the manual Docker commands that a {@link Scenario} injects, without informing the agents. Scenarios
 * schedule these commands at random times, so each method does nothing if Docker would reject the command or a careful
 * operator would not run it. A {@link RaftBranch} is the Raft group to which a daemon belongs.
 */
final class SimulatedOperator {
    /** One choice for each side that can exist at the end, and a spare one for a choice that a crash has interrupted. */
    private static final int MAX_CHOICES = 4;

    private final Simulation simulation;
    private int choices;

    SimulatedOperator(Simulation simulation) {
        this.simulation = simulation;
    }

    /** Runs {@code docker config create}. */
    void createConfig(SimulatedDocker docker) {
        if (simulation.raft.canCommit(docker)) {
            String name = simulation.newId("config");
            docker.branch.store = docker.branch.store.withConfig(name);
            simulation.changeChecker.onAcknowledged(name, docker.branch);
            docker.host.trace("creates " + name);
        }
    }

    /** Runs {@code docker stack deploy} with an unchanged file, which removes the pins. */
    void deploy(SimulatedDocker docker) {
        if (simulation.raft.canCommit(docker)) {
            docker.branch.store.tasks().stream()
                    .filter(task -> task.node().isEmpty())
                    .forEach(task -> docker.branch.strandedTasks.add(task.id()));
            for (RaftStore.Service service : docker.branch.store.services()) {
                if (service.isPinned()) {
                    simulation.scheduler.removePin(docker.branch, service);
                    simulation.dataChecker.lostHosts.onPinRemovedByDeploy(service);
                }
            }
            simulation.daemons.forEach(SimulatedDocker::syncWithLeader);
        }
    }

    /** Runs {@code docker service update --image} for the global services. */
    void updateGlobalServices(SimulatedDocker docker) {
        if (simulation.raft.canCommit(docker)) {
            simulation.scheduler.updateGlobalServices(docker.branch);
        }
    }

    /**
     * Changes the node's labels, which sends an event to the managers. The resulting eviction of the tasks is simulated
     * by {@link SimulatedScheduler}.
     */
    void relabel(SimulatedDocker docker) {
        RaftBranch branch = docker.branch;
        if (branch.leader != null && simulation.raft.canCommit(branch.leader)) {
            docker.findNodeIn(branch).ifPresent(node -> branch.store = branch.store.with(node));
        }
    }

    /** Runs {@code docker node update --availability drain} for a node that is connected to its leader. */
    void drain(SimulatedHost host) {
        RaftBranch branch = host.docker.branch;
        Optional<RaftStore.Node> activeNode = host.docker.findNodeIn(branch).filter(node -> !node.isDrained());
        boolean canCommit = branch.leader != null && simulation.raft.canCommit(branch.leader);
        if (host.docker.hasSession && canCommit && activeNode.isPresent()) {
            branch.store = branch.store.with(activeNode.get().withLabel(RaftStore.Node.OPERATOR_DRAIN, true));
            branch.drainedByOperator.add(host);
            simulation.dataChecker.onOperatorDrain(host);
        }
    }

    /** Ends the operator's drain of each node whose standalone container is stopped. Returns whether there was one. */
    boolean activateNodesWithStoppedContainer() {
        boolean activated = false;
        for (SimulatedHost host : simulation.hosts) {
            RaftBranch branch = host.docker.branch;
            Optional<RaftStore.Node> drained =
                    host.docker.findNodeIn(branch).filter(RaftStore.Node::isDrainedByOperator);
            if (simulation.scenario.has(Scenario.Trait.STANDALONE)
                    && !host.docker.standaloneRunning
                    && drained.isPresent()
                    && branch.leader != null) {
                branch.store = branch.store.with(drained.get().withLabel(RaftStore.Node.OPERATOR_DRAIN, false));
                branch.drainedByOperator.remove(host);
                simulation.recordActivity();
                activated = true;
            }
        }
        return activated;
    }

    /**
     * Makes a manager leave and join again. The operator restores the node's label and its container's network, but
     * leaves the old node entry in Raft for the agents to remove.
     */
    void rejoin(SimulatedDocker docker) {
        RaftBranch branch = docker.branch;
        boolean isFollower = docker.hasLeader() && branch.leader != docker;
        boolean hasSpareVote = Bits.count(simulation.raft.largestQuorumSet(branch)) > branch.store.quorum();
        boolean isOriginalCluster = branch.forcedDaemon.isEmpty();
        if (isFollower && hasSpareVote && isOriginalCluster) {
            docker.leave();
            docker.join(branch, /* manager= */ true, branch.drainedByOperator.contains(docker.host));
            docker.standaloneAttached = true;
            RaftStore.Node newNode = docker.findNodeIn(branch).orElseThrow();
            branch.store = branch.store.with(newNode.withLabel(RaftStore.Node.USER_LABEL, true));
        }
    }

    /** Runs {@code docker swarm init --force-new-cluster}, if the quorum is lost and the manager is not isolated. */
    void force(SimulatedDocker docker) {
        boolean isolated = !simulation.networks.canConnect(
                simulation.scenario.swarmNetwork(), docker.host.id, SimulatedNetworks.WITNESS);
        boolean quorumLost = simulation.daemons.stream()
                .noneMatch(other -> other.forcing || other.perceivedLeader().isPresent());
        if (docker.isActiveManager() && !isolated && quorumLost) {
            simulation.forceChecker.onOperatorForce(docker.host);
            docker.containers.forEach(task -> simulation.tasksStoppedByOperator.add(task.id()));
            docker.force(simulation.randomMillis(1000, 9000), /* succeeds= */ true, /* byAgent= */ false);
        }
    }

    /** Runs {@code holdfast heal keep} for one side, if an agent asks for a choice. Returns whether one did. */
    boolean chooseSide() {
        for (SimulatedHost host : simulation.hosts) {
            Optional<List<String>> sides =
                    host.isAgentRunning() ? host.process.agent.requestedChoice() : Optional.empty();
            if (sides.isPresent() && choices < MAX_CHOICES) {
                choices++;
                String kept =
                        sides.get().get(simulation.random.nextInt(sides.get().size()));
                simulation.changeChecker.onChoice(host, simulation.hostNamed(kept));
                simulation.forceChecker.onChoice(simulation.hostNamed(kept));
                simulation.recordActivity();
                AgentUnderTest agent = host.process.agent;
                host.process.start(() -> agent.keep(kept));
                return true;
            }
        }
        return false;
    }
}
