package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.cluster.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Simulates the Swarm's control plane as far as an agent can observe it: elections, node heartbeats and role
 * changes. The timings follow real Docker. An election takes 10 to 20 s, and a leader that has lost its quorum
 * keeps answering for as long.
 *
 * <p>A force ({@code docker swarm init --force-new-cluster}) forks a new {@link RaftBranch}. A manager of an older
 * branch that reaches the new leader is evicted after 14 to 21 s, and becomes a manager of the new branch after
 * 42 to 57 s. Times are in milliseconds, and sets of hosts are {@link Bits} sets.
 *
 * <p>A member is a node that counts towards the size of a branch's quorum, and a voter is a member that is running. A
 * replica is a manager's copy of the Raft state; a daemon without one acts as a worker. A node has a session while it
 * is connected to a leader, to which it then sends heartbeats.
 */
final class SimulatedRaft {

    /** How soon a single manager with a recent snapshot leads again after a restart. */
    private static final long FAST_ELECTION_TIME = 2000;

    private static final long INITIAL_INDEX = 10;
    final List<RaftBranch> branches = new ArrayList<>();
    private final Simulation simulation;

    final StalledConnections stalls;

    /** Creates a healthy Swarm with a random leader, and deploys the scenario's services. */
    SimulatedRaft(Simulation simulation) {
        this.simulation = simulation;
        this.stalls = new StalledConnections(simulation.hosts);
        int managers = simulation.scenario.managers();
        List<RaftStore.Node> nodes = simulation.hosts.stream()
                .map(host -> RaftStore.Node.ready(
                        host, host.id <= managers, Set.of(RaftStore.Node.USER_LABEL), INITIAL_INDEX))
                .toList();
        RaftBranch first = RaftBranch.initial(simulation.scheduler.deploy(RaftStore.initial(INITIAL_INDEX, nodes)));
        first.leader = pickManager().docker;
        branches.add(first);
        for (SimulatedDocker docker : simulation.daemons) {
            docker.branch = first;
            if (docker.host.id <= managers) {
                docker.replica = first.store;
            } else {
                docker.joinedThrough = pickManager();
            }
        }
    }

    private SimulatedHost pickManager() {
        return simulation.host(1 + simulation.random.nextInt(simulation.scenario.managers()));
    }

    /** Advances the control plane by one second. */
    void tick() {
        long now = simulation.time.now();
        if (simulation.scenario.has(Scenario.Trait.STALLS)) {
            stalls.tick();
        }
        branches.forEach(branch -> updateLeader(branch, now));
        for (SimulatedDocker docker : simulation.daemons) {
            advanceEviction(docker, now);
            dropReplicaIfRemoved(docker);
            updateSession(docker);
        }
        for (RaftBranch branch : branches) {
            if (branch.leader != null) {
                for (RaftStore.Node node : branch.store.nodes()) {
                    updateNodeState(branch, node, now);
                }
                for (RaftStore.Node node : branch.store.nodes()) {
                    reconcileRole(branch, node, now);
                }
                simulation.scheduler.tick(branch);
            }
        }
        simulation.daemons.forEach(SimulatedDocker::syncWithLeader);
    }

    /** Returns the hosts to which the host has a working connection, including the host itself. */
    int connectedHosts(SimulatedHost host) {
        return simulation.networks.reachableFrom(simulation.scenario.swarmNetwork(), host.id)
                & ~stalls.stalledFrom(host);
    }

    /** Keeps a leader that still reaches a quorum. Otherwise deposes the leader, and advances the election. */
    private void updateLeader(RaftBranch branch, long now) {
        int voters = voters(branch);
        if (branch.leader != null) {
            if (canLead(branch, voters, branch.leader.host)) {
                branch.lastQuorumAt = now;
                branch.reachableMembers = voters & connectedHosts(branch.leader.host);
                return;
            }
            branch.staleLeader = branch.leader;
            branch.staleLeaderUntil = now + simulation.randomDelay(10, 20);
            branch.leader = null;
        }
        advanceElection(branch, voters, now);
    }

    /** Starts or completes an election, or cancels it if no voter reaches a quorum. */
    private void advanceElection(RaftBranch branch, int voters, long now) {
        Optional<SimulatedDocker> candidate = pickCandidate(branch, voters);
        if (candidate.isEmpty()) {
            branch.electionEndsAt = OptionalLong.empty();
        } else if (branch.electionEndsAt.isEmpty()) {
            boolean fast = branch.store.memberCount() == 1 && candidate.get().hasSnapshot;
            branch.electionEndsAt = OptionalLong.of(now + (fast ? FAST_ELECTION_TIME : simulation.randomDelay(10, 20)));
        } else if (now >= branch.electionEndsAt.getAsLong()) {
            elect(branch, candidate.get());
            branch.leader.host.trace("leads %s of %d"
                    .formatted(ScenarioFormat.formatHosts(branch.reachableMembers), branch.store.memberCount()));
        }
    }

    /** Installs a leader, which marks the nodes as unknown and gives them half a minute to send a heartbeat. */
    private void elect(RaftBranch branch, SimulatedDocker leader) {
        branch.leader = leader;
        branch.taskPredecessors.clear();
        branch.electionEndsAt = OptionalLong.empty();
        branch.staleLeader = null;
        branch.lastQuorumAt = simulation.time.now();
        branch.reachableMembers = voters(branch) & connectedHosts(leader.host);
        for (RaftStore.Node node : branch.store.nodes()) {
            if (!node.isDown()) {
                branch.store = branch.store.with(node.withState(NodeState.UNKNOWN));
                branch.heartbeatDeadlines.put(node.id(), simulation.time.now() + simulation.randomDelay(27, 32));
            }
        }
        simulation.recordActivity();
    }

    /** Completes a force: forks a branch from the daemon's replica, with that daemon as the only member. */
    void completeForce(SimulatedDocker forced) {
        RaftStore store = forced.replica;
        for (RaftStore.Node node : store.nodes()) {
            store = store.with(node.withMember(forced.hasNodeId(node.id())));
        }
        forced.branch = forced.branch.fork(forced, store, simulation.time.now());
        forced.evictionDueAt = OptionalLong.empty();
        branches.add(forced.branch);
        elect(forced.branch, forced);
        forced.syncWithLeader();
        disruptWorkers(forced);
    }

    /**
     * Applies the effects of a force to the workers. Half of them try the lost managers first, and so find the new
     * leader late. A worker also re-enters the overlay gossip only through the manager that it originally joined, so
     * it is cut off if that manager is lost.
     */
    private void disruptWorkers(SimulatedDocker forced) {
        for (SimulatedDocker worker : simulation.daemons) {
            if (worker.joinedThrough != null && worker.isActive()) {
                worker.findsNewBranchAt =
                        simulation.time.now() + (simulation.random.nextBoolean() ? 0 : simulation.randomDelay(10, 35));
                if (!worker.joinedThrough.docker.isRunning() || !worker.host.reaches(worker.joinedThrough)) {
                    worker.gossipCutOffBy = forced;
                }
            }
        }
    }

    /** Returns the running members of the branch, whether or not they can reach each other. */
    int voters(RaftBranch branch) {
        int voters = Bits.EMPTY;
        for (RaftStore.Node node : branch.store.nodes()) {
            if (node.member() && node.host().docker.isActiveManager() && isOnBranch(branch, node)) {
                voters |= Bits.of(node.host().id);
            }
        }
        return voters;
    }

    private static boolean isOnBranch(RaftBranch branch, RaftStore.Node node) {
        return node.host().docker.branch == branch && node.isCurrent();
    }

    static boolean hasSession(RaftBranch branch, RaftStore.Node node) {
        return node.host().docker.hasSession && isOnBranch(branch, node);
    }

    private boolean canLead(RaftBranch branch, int voters, SimulatedHost host) {
        return Bits.contains(voters, host.id) && Bits.count(voters & connectedHosts(host)) >= branch.store.quorum();
    }

    /** Returns whether a change that is submitted to this daemon would reach a quorum. */
    boolean canCommit(SimulatedDocker docker) {
        return docker.hasLeader() && canLead(docker.branch, voters(docker.branch), docker.branch.leader.host);
    }

    /** Picks a random member that reaches a quorum. */
    private Optional<SimulatedDocker> pickCandidate(RaftBranch branch, int voters) {
        int first = simulation.random.nextInt(simulation.hosts.size());
        for (int i = 0; i < simulation.hosts.size(); i++) {
            SimulatedHost host = simulation.hosts.get((first + i) % simulation.hosts.size());
            if (canLead(branch, voters, host)) {
                return Optional.of(host.docker);
            }
        }
        return Optional.empty();
    }

    /** Returns whether enough voters of any branch reach each other to keep or to elect a leader. */
    boolean hasAnyQuorum() {
        return branches.stream().anyMatch(branch -> largestQuorum(branch) != Bits.EMPTY);
    }

    /** Returns the largest set of voters that one voter reaches, or {@link Bits#EMPTY} if that is not a quorum. */
    int largestQuorum(RaftBranch branch) {
        return largestQuorum(voters(branch), branch.store.quorum());
    }

    int largestQuorum(int voters, int needed) {
        int best = Bits.EMPTY;
        for (int id = 1; id <= simulation.hosts.size(); id++) {
            if (!Bits.contains(voters, id)) {
                continue;
            }
            int group = voters & simulation.networks.reachableFrom(simulation.scenario.swarmNetwork(), id);
            if (Bits.count(group) >= needed && Bits.count(group) > Bits.count(best)) {
                best = group;
            }
        }
        return best;
    }

    /**
     * Evicts a manager that a force has left behind on an old branch. The countdown starts when the manager reaches
     * the leader of a fork of its branch, and is cancelled if that contact is lost. The evicted manager loses its
     * replica, and acts as a worker of the fork until {@link #reconcileRole} promotes it.
     */
    private void advanceEviction(SimulatedDocker docker, long now) {
        Optional<RaftBranch> newer = docker.isActiveManager() ? findReachableFork(docker) : Optional.empty();
        if (newer.isEmpty()) {
            docker.evictionDueAt = OptionalLong.empty();
        } else if (docker.evictionDueAt.isEmpty()) {
            docker.evictionDueAt = OptionalLong.of(now + simulation.randomDelay(14, 21));
            docker.promotionDueAt = now + simulation.randomDelay(42, 57);
            simulation.recordActivity();
        } else if (now >= docker.evictionDueAt.getAsLong()) {
            docker.branch = newer.get();
            docker.replica = null;
            docker.evictedAt = now;
            docker.stuckOutsideRaft =
                    simulation.scenario.has(Scenario.Trait.STUCK_OUTSIDE_RAFT) && simulation.random.nextBoolean();
            docker.host.trace("is thrown out of its old cluster" + (docker.stuckOutsideRaft ? ", into limbo" : ""));
            simulation.recordActivity();
        }
    }

    /** Returns a branch that descends from the daemon's branch, and whose leader the daemon reaches. */
    private Optional<RaftBranch> findReachableFork(SimulatedDocker docker) {
        for (RaftBranch branch : branches) {
            if (branch.leader != null
                    && docker.host.reaches(branch.leader.host)
                    && branch.descendsFrom(docker.branch)) {
                return Optional.of(branch);
            }
        }
        return Optional.empty();
    }

    /** Turns a manager into a worker when it learns from its leader that it is no longer a member. */
    private static void dropReplicaIfRemoved(SimulatedDocker docker) {
        if (docker.hasLeader()
                && docker.findNodeIn(docker.branch)
                        .filter(RaftStore.Node::member)
                        .isEmpty()) {
            docker.replica = null;
            docker.host.trace("is no manager any more");
        }
    }

    /** Updates the session. A manager needs its own leader, whereas a worker connects through any manager. */
    private void updateSession(SimulatedDocker docker) {
        docker.hasSession = docker.hasLeader();
        boolean isActiveWorker = docker.replica == null && docker.isActive();
        if (!isActiveWorker) {
            return;
        }
        findBranchForWorker(docker).ifPresent(target -> {
            if (target == docker.branch || simulation.time.now() >= docker.findsNewBranchAt) {
                docker.branch = target;
                docker.hasSession = true;
                docker.awaitingFirstLeader = false;
            }
        });
    }

    /** Returns a reachable branch that has a leader and lists the worker, preferably the worker's current branch. */
    private Optional<RaftBranch> findBranchForWorker(SimulatedDocker worker) {
        Optional<RaftBranch> found = Optional.empty();
        for (SimulatedDocker manager : simulation.daemons) {
            if (manager.hasLeader()
                    && worker.host.reaches(manager.host)
                    && worker.findNodeIn(manager.branch).isPresent()) {
                found = Optional.of(manager.branch);
                if (manager.branch == worker.branch) {
                    break;
                }
            }
        }
        return found;
    }

    /** Marks a node with a session as ready, and a node without one as down once its heartbeat is overdue. */
    private void updateNodeState(RaftBranch branch, RaftStore.Node node, long now) {
        if (hasSession(branch, node)) {
            branch.heartbeatDeadlines.remove(node.id());
            if (!node.isReady()) {
                branch.store = branch.store.with(node.withState(NodeState.READY));
            }
        } else if (!node.isDown()) {
            long deadline =
                    branch.heartbeatDeadlines.computeIfAbsent(node.id(), _ -> now + simulation.randomDelay(11, 16));
            if (now >= deadline) {
                branch.store = branch.store.with(node.withState(NodeState.DOWN));
                branch.leader.host.trace("gives up " + node.id());
            }
        }
    }

    /** Adds a node with the manager role to Raft, or removes a demoted node after a random delay. */
    private void reconcileRole(RaftBranch branch, RaftStore.Node node, long now) {
        SimulatedDocker docker = node.host().docker;
        boolean awaitsPromotion =
                node.manager() && docker.replica == null && !docker.stuckOutsideRaft && now >= docker.promotionDueAt;
        if (awaitsPromotion && hasSession(branch, node) && docker.host.reaches(branch.leader.host)) {
            branch.store = branch.store.with(node.withMember(true));
            branch.reachableMembers |= Bits.of(docker.host.id);
            docker.replica = branch.store;
            docker.host.trace("is a manager beside " + branch.leader);
            simulation.recordActivity();
        } else if (!node.manager() && node.member() && simulation.random.nextBoolean()) {
            branch.store = branch.store.with(node.withMember(false));
        }
    }
}
