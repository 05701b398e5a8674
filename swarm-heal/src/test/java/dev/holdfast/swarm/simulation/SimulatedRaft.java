package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.cluster.NodeState;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;

/**
 * Simulates the Swarm's control plane as far as an agent can observe it: elections, node heartbeats and role
 * changes. The timings follow real Docker. This class holds the logic; the state is in the fields of each
 * {@link RaftBranch} (a Raft group) and each {@link SimulatedDocker} (a daemon).
 *
 * <p>A forced recovery forks a new {@link RaftBranch}. A manager of an older branch that reaches one of its members is
 * evicted from Raft, and later promoted to a manager of the new branch. Times are in milliseconds. An {@code int} whose
 * name ends in "Set" is a {@link Bits} set of hosts, so {@code &} intersects.
 *
 * <p>A member is a node that counts toward the size of a branch's quorum, and a voter is a member that is running. A
 * replica is a manager's copy of the Raft state; a daemon without one acts as a worker. A node has a session while it
 * is connected to a leader, to which it then sends heartbeats.
 */
final class SimulatedRaft {

    /** The range from which a random delay is drawn. */
    private record Delay(long minMillis, long maxMillis) {}

    /** How long a leader that has lost its quorum keeps answering. */
    private static final Delay STEP_DOWN_DELAY = new Delay(10_000, 20_000);

    /** How long an ordinary election takes. */
    private static final Delay ELECTION_DELAY = new Delay(10_000, 20_000);

    /** How long a new leader waits for a node before it marks the node as down. */
    private static final Delay FIRST_HEARTBEAT_DELAY = new Delay(27_000, 32_000);

    /** How long a leader waits for a node that has lost its session before it marks the node as down. */
    private static final Delay HEARTBEAT_DELAY = new Delay(11_000, 16_000);

    /** How long a worker that tries the lost managers first needs to find the leader after a forced recovery. */
    private static final Delay LEADER_SEARCH_DELAY = new Delay(10_000, 35_000);

    /** The time from an old manager's first contact with the new leader until its eviction. */
    private static final Delay EVICTION_DELAY = new Delay(14_000, 21_000);

    /** The time from that same contact until the evicted manager can be promoted. */
    private static final Delay PROMOTION_DELAY = new Delay(42_000, 57_000);

    /** How soon a single manager with a recent snapshot leads again after a restart. */
    private static final long FAST_ELECTION_MILLIS = 2000;

    private static final long INITIAL_INDEX = 10;
    final List<RaftBranch> branches = new ArrayList<>();
    private final Simulation simulation;

    /** The connections that TCP's backoff still blocks, although the network may have recovered. */
    final StalledConnections stalls;

    /** Creates a healthy Swarm with a random leader, and deploys the scenario's services. */
    SimulatedRaft(Simulation simulation) {
        this.simulation = simulation;
        this.stalls = new StalledConnections(simulation.hosts);
        int managerCount = simulation.scenario.managers();
        List<RaftStore.Node> nodes = simulation.hosts.stream()
                .map(host -> RaftStore.Node.ready(
                        host, host.id <= managerCount, Set.of(RaftStore.Node.USER_LABEL), INITIAL_INDEX))
                .toList();
        RaftBranch first = RaftBranch.initial(simulation.scheduler.deploy(RaftStore.initial(INITIAL_INDEX, nodes)));
        first.leader = pickManager().docker;
        branches.add(first);
        for (SimulatedDocker docker : simulation.daemons) {
            docker.branch = first;
            if (docker.host.id <= managerCount) {
                docker.replica = first.store;
            } else {
                docker.joinedThrough = pickManager();
            }
        }
    }

    private long draw(Delay delay) {
        return simulation.randomMillis(delay.minMillis(), delay.maxMillis());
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
            if (!docker.isRunning()) {
                docker.branch.interruptedAt = now;
            }
            advanceEviction(docker, now);
            if (docker.forwardsUntil.isPresent()) {
                advanceForwarding(docker, now);
            } else {
                dropReplicaIfRemoved(docker);
                updateSession(docker);
            }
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
    int connectedHostSet(SimulatedHost host) {
        return unblockedHostSet(host) & ~stalls.stalledFrom(host);
    }

    /** Returns the hosts with which neither the network nor a quarantine keeps the host from exchanging Raft messages. */
    private int unblockedHostSet(SimulatedHost host) {
        int hostSet = simulation.networks.reachableFrom(simulation.scenario.swarmNetwork(), host.id);
        for (SimulatedHost other : simulation.hosts) {
            if (other != host
                    && (host.blockedAddresses.contains(other.address)
                            || other.blockedAddresses.contains(host.address))) {
                hostSet = Bits.without(hostSet, other.id);
            }
        }
        return hostSet;
    }

    /** Keeps a leader that still reaches a quorum. Otherwise deposes the leader, and advances the election. */
    private void updateLeader(RaftBranch branch, long now) {
        int voterSet = voterSet(branch);
        if (branch.leader != null) {
            if (canLead(branch, voterSet, branch.leader.host)) {
                branch.lastQuorumAt = now;
                branch.reachableMemberSet = voterSet & connectedHostSet(branch.leader.host);
                return;
            }
            branch.staleLeader = branch.leader;
            branch.staleLeaderUntil = now + draw(STEP_DOWN_DELAY);
            branch.leader = null;
        }
        advanceElection(branch, voterSet, now);
    }

    /** Starts or completes an election, or cancels it if no voter reaches a quorum. */
    private void advanceElection(RaftBranch branch, int voterSet, long now) {
        Optional<SimulatedDocker> candidate = pickCandidate(branch, voterSet);
        if (candidate.isEmpty()) {
            branch.electionEndsAt = OptionalLong.empty();
        } else if (branch.electionEndsAt.isEmpty()) {
            boolean fast = branch.store.memberCount() == 1 && candidate.get().hasSnapshot;
            branch.electionEndsAt = OptionalLong.of(now + (fast ? FAST_ELECTION_MILLIS : draw(ELECTION_DELAY)));
        } else if (now >= branch.electionEndsAt.getAsLong()) {
            elect(branch, candidate.get());
            branch.leader.host.trace("leads %s of %d"
                    .formatted(ScenarioFormat.formatHosts(branch.reachableMemberSet), branch.store.memberCount()));
        }
    }

    /** Installs a leader, which marks the nodes as unknown and gives them half a minute to send a heartbeat. */
    private void elect(RaftBranch branch, SimulatedDocker leader) {
        branch.leader = leader;
        branch.store = branch.store.withNextTerm();
        // A new leader does not know which replacement tasks were waiting for an old task to end.
        branch.taskPredecessors.clear();
        branch.strandedTasks.clear();
        branch.electionEndsAt = OptionalLong.empty();
        branch.staleLeader = null;
        branch.lastQuorumAt = simulation.time.now();
        branch.reachableMemberSet = voterSet(branch) & connectedHostSet(leader.host);
        for (RaftStore.Node node : branch.store.nodes()) {
            if (!node.isDown()) {
                branch.store = branch.store.with(node.withState(NodeState.UNKNOWN));
                branch.heartbeatDeadlines.put(node.id(), simulation.time.now() + draw(FIRST_HEARTBEAT_DELAY));
            }
        }
        simulation.recordActivity();
    }

    /** Completes a forced recovery: forks a branch from the daemon's replica, with that daemon as the only member. */
    void completeForce(SimulatedDocker forced) {
        RaftStore store = forced.replica;
        for (RaftStore.Node node : store.nodes()) {
            store = store.with(node.withMember(forced.hasNodeId(node.id())));
        }
        forced.branch = forced.branch.fork(forced, store, simulation.time.now());
        forced.evictionDueAt = OptionalLong.empty();
        branches.add(forced.branch);
        elect(forced.branch, forced);
        simulation.scheduler.failPreparedTasks(forced);
        forced.syncWithLeader();
        disruptWorkers(forced);
    }

    /**
     * Applies the effects of a forced recovery to the workers. Half of them try the lost managers first, and so find
     * the new leader late. A worker also re-enters the overlay gossip only through the manager that it originally
     * joined, so it is cut off if that manager is lost.
     */
    private void disruptWorkers(SimulatedDocker forced) {
        for (SimulatedDocker worker : simulation.daemons) {
            boolean joinedAsWorker = worker.joinedThrough != null;
            if (joinedAsWorker && worker.isActive()) {
                boolean triesNewLeaderFirst = simulation.random.nextBoolean();
                worker.findsNewBranchAt = simulation.time.now() + (triesNewLeaderFirst ? 0 : draw(LEADER_SEARCH_DELAY));
                if (!worker.joinedThrough.docker.isRunning() || !worker.host.reaches(worker.joinedThrough)) {
                    worker.gossipCutOffBy = forced;
                }
            }
        }
    }

    /** Returns the running members of the branch, whether or not they can reach each other. */
    int voterSet(RaftBranch branch) {
        int voterSet = Bits.EMPTY;
        for (RaftStore.Node node : branch.store.nodes()) {
            if (node.member() && node.host().docker.isActiveManager() && isOnBranch(branch, node)) {
                voterSet |= Bits.of(node.host().id);
            }
        }
        return voterSet;
    }

    /** Returns whether the node's daemon follows this branch, and still has the ID of this node entry. */
    private static boolean isOnBranch(RaftBranch branch, RaftStore.Node node) {
        return node.host().docker.branch == branch && node.isCurrent();
    }

    static boolean hasSession(RaftBranch branch, RaftStore.Node node) {
        return node.host().docker.hasSession && isOnBranch(branch, node);
    }

    private boolean canLead(RaftBranch branch, int voterSet, SimulatedHost host) {
        return Bits.contains(voterSet, host.id)
                && Bits.count(voterSet & connectedHostSet(host)) >= branch.store.quorum();
    }

    /** Returns whether a change that is submitted to this daemon would reach a quorum. */
    boolean canCommit(SimulatedDocker docker) {
        return docker.hasLeader() && canLead(docker.branch, voterSet(docker.branch), docker.branch.leader.host);
    }

    /** Picks a random member that reaches a quorum. */
    private Optional<SimulatedDocker> pickCandidate(RaftBranch branch, int voterSet) {
        int first = simulation.random.nextInt(simulation.hosts.size());
        for (int i = 0; i < simulation.hosts.size(); i++) {
            SimulatedHost host = simulation.hosts.get((first + i) % simulation.hosts.size());
            if (canLead(branch, voterSet, host)) {
                return Optional.of(host.docker);
            }
        }
        return Optional.empty();
    }

    /** Returns whether enough voters of any branch reach each other to keep or to elect a leader. */
    boolean hasAnyQuorum() {
        return branches.stream().anyMatch(branch -> largestQuorumSet(branch) != Bits.EMPTY);
    }

    /** Returns the largest set of voters that one voter reaches, or {@link Bits#EMPTY} if that is not a quorum. */
    int largestQuorumSet(RaftBranch branch) {
        return largestQuorumSet(voterSet(branch), branch.store.quorum());
    }

    int largestQuorumSet(int voterSet, int quorumSize) {
        int largestSet = Bits.EMPTY;
        for (int id = 1; id <= simulation.hosts.size(); id++) {
            if (!Bits.contains(voterSet, id)) {
                continue;
            }
            int reachedSet = voterSet & unblockedHostSet(simulation.host(id));
            if (Bits.count(reachedSet) >= quorumSize && Bits.count(reachedSet) > Bits.count(largestSet)) {
                largestSet = reachedSet;
            }
        }
        return largestSet;
    }

    /**
     * Evicts a manager that a forced recovery has left behind on an old branch. The countdown starts when the manager
     * reaches the leader of a fork of its branch, and is canceled if that contact is lost. The evicted manager loses
     * its replica, and acts as a worker of the fork until {@link #reconcileRole} promotes it.
     */
    private void advanceEviction(SimulatedDocker docker, long now) {
        Optional<RaftBranch> newer = docker.isActiveManager() ? findReachableFork(docker) : Optional.empty();
        if (newer.isEmpty()) {
            docker.evictionDueAt = OptionalLong.empty();
        } else if (simulation.scenario.has(Scenario.Trait.REMOVED_MANAGERS_FORWARD)) {
            // SwarmKit proxies every read to the leader, so the new leader never shows together with the old state.
            docker.branch = newer.get();
            docker.replica = docker.branch.store;
            docker.forwardsUntil = OptionalLong.of(now + draw(PROMOTION_DELAY));
            docker.host.trace("forwards to the new leader");
        } else if (docker.evictionDueAt.isEmpty()) {
            docker.evictionDueAt = OptionalLong.of(now + draw(EVICTION_DELAY));
            docker.promotionDueAt = now + draw(PROMOTION_DELAY);
            simulation.recordActivity();
        } else if (now >= docker.evictionDueAt.getAsLong()) {
            docker.branch = newer.get();
            docker.replica = null;
            docker.evictedAt = now;
            // In some scenarios, half of the evicted managers are never promoted.
            docker.stuckOutsideRaft =
                    simulation.scenario.has(Scenario.Trait.STUCK_OUTSIDE_RAFT) && simulation.random.nextBoolean();
            docker.host.trace(
                    "is evicted from its old cluster" + (docker.stuckOutsideRaft ? ", and stays outside Raft" : ""));
            simulation.recordActivity();
        }
    }

    /** Simulates {@link Scenario.Trait#REMOVED_MANAGERS_FORWARD}. */
    private void advanceForwarding(SimulatedDocker docker, long now) {
        simulation.recordActivity();
        if (now >= docker.forwardsUntil.getAsLong()) {
            docker.replica = null;
            docker.evictedAt = now;
            boolean isDown = docker.findNodeIn(docker.branch).stream().allMatch(RaftStore.Node::isDown);
            if (isDown || docker.branch.leader == null) {
                docker.forwardsUntil = OptionalLong.empty();
            }
        }
        docker.hasSession = docker.hasLeader();
    }

    /**
     * Returns a branch that descends from the daemon's branch, if the daemon can send a Raft message to a member of that
     * branch which it still counts as a member of its own. That member replies that the daemon has been removed, unless
     * the daemon has joined after the fork, and is thus unknown there ({@code ProcessRaftMessage} in SwarmKit).
     */
    private Optional<RaftBranch> findReachableFork(SimulatedDocker docker) {
        for (SimulatedDocker other : simulation.daemons) {
            if (other.hasLeader()
                    && other.forwardsUntil.isEmpty()
                    && other.branch.descendsFrom(docker.branch)
                    && docker.findNodeIn(other.branch).isPresent()
                    && docker.host.reachesSwarmPortOf(other.host)
                    && docker.replica.nodes().stream().anyMatch(node -> node.member() && node.host() == other.host)) {
                return Optional.of(other.branch);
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
            docker.host.trace("is no longer a manager");
        }
    }

    /** Updates the session. A manager needs its own leader, whereas a worker connects through any manager. */
    private void updateSession(SimulatedDocker docker) {
        docker.hasSession = docker.hasLeader();
        boolean isActiveWorker = docker.replica == null && docker.isActive();
        if (!isActiveWorker) {
            return;
        }
        Optional<RaftBranch> target = findBranchForWorker(docker);
        if (target.isEmpty()) {
            return;
        }
        boolean stillSearching = target.get() != docker.branch && simulation.time.now() < docker.findsNewBranchAt;
        if (!stillSearching) {
            docker.branch = target.get();
            docker.hasSession = true;
            docker.awaitingFirstLeader = false;
        }
    }

    /** Returns a reachable branch that has a leader and lists the worker, preferably the worker's current branch. */
    private Optional<RaftBranch> findBranchForWorker(SimulatedDocker worker) {
        Optional<RaftBranch> found = Optional.empty();
        for (SimulatedDocker manager : simulation.daemons) {
            if (manager.hasLeader()
                    && worker.host.reachesSwarmPortOf(manager.host)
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
            long deadline = branch.heartbeatDeadlines.computeIfAbsent(node.id(), _ -> now + draw(HEARTBEAT_DELAY));
            if (now >= deadline) {
                branch.store = branch.store.with(node.withState(NodeState.DOWN));
                branch.leader.host.trace("marks " + node.id() + " Down");
            }
        }
    }

    /** Adds a node with the manager role to Raft, or removes a demoted node after a random delay. */
    private void reconcileRole(RaftBranch branch, RaftStore.Node node, long now) {
        SimulatedDocker docker = node.host().docker;
        boolean awaitsPromotion =
                node.manager() && docker.replica == null && !docker.stuckOutsideRaft && now >= docker.promotionDueAt;
        if (awaitsPromotion && hasSession(branch, node) && docker.host.exchangesRaftWith(branch.leader.host)) {
            branch.store = branch.store.with(node.withMember(true));
            branch.reachableMemberSet |= Bits.of(docker.host.id);
            docker.replica = branch.store;
            docker.host.trace("is a manager again, led by " + branch.leader);
            simulation.recordActivity();
        } else if (!node.manager() && node.member() && simulation.random.nextBoolean()) {
            branch.store = branch.store.with(node.withMember(false));
        }
    }
}
