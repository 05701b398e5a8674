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
 */
final class SimulatedRaft {

    /** The maximum of TCP's retransmission backoff. */
    private static final long MAX_BACKOFF = 120_000;

    /** The backoff above which a connection counts as stalled. */
    private static final long STALL_THRESHOLD = 2000;

    /** How soon a single manager with a recent snapshot leads again after a restart. */
    private static final long FAST_ELECTION_TIME = 2000;

    private static final long INITIAL_INDEX = 10;
    final List<RaftBranch> branches = new ArrayList<>();
    private final Simulation simulation;

    /** For each pair of hosts, how long their connection would remain stalled if the network recovered now. */
    private final long[][] backoff;

    /** For each host, the set of hosts to which its connection is stalled. */
    private final int[] stalled;

    SimulatedRaft(Simulation simulation) {
        this.simulation = simulation;
        this.stalled = new int[simulation.hosts.size() + 1];
        this.backoff = new long[stalled.length][stalled.length];
        int managers = simulation.scenario.managers();
        List<RaftStore.Node> nodes = simulation.hosts.stream()
                .map(host -> RaftStore.Node.ready(
                        host, host.id <= managers, Set.of(RaftStore.Node.USER_LABEL), INITIAL_INDEX))
                .toList();
        RaftBranch first = RaftBranch.initial(simulation.scheduler.deploy(RaftStore.initial(INITIAL_INDEX, nodes)));
        first.leader = simulation.host(1 + simulation.random.nextInt(managers)).docker;
        branches.add(first);
        for (SimulatedDocker docker : simulation.daemons) {
            docker.branch = first;
            docker.replica = docker.host.id <= managers ? first.store : null;
            docker.joinedThrough =
                    docker.replica == null ? simulation.host(1 + simulation.random.nextInt(managers)) : null;
        }
    }

    /** Advances the control plane by one second. */
    void tick() {
        long now = simulation.time.now();
        if (simulation.scenario.has(Scenario.Trait.STALLS)) {
            updateStalls();
        }
        branches.forEach(branch -> updateLeader(branch, now));
        for (SimulatedDocker docker : simulation.daemons) {
            evictIfSuperseded(docker, now);
            updateSession(docker);
        }
        for (RaftBranch branch : branches) {
            if (branch.leader != null) {
                for (RaftStore.Node node : branch.store.nodes()) {
                    checkHeartbeat(branch, node, now);
                }
                for (RaftStore.Node node : branch.store.nodes()) {
                    reconcileRole(branch, node, now);
                }
                simulation.scheduler.tick(branch);
            }
        }
        simulation.daemons.forEach(SimulatedDocker::syncWithLeader);
    }

    /** Grows the backoff by half a second for each second of packet loss, and lets it run down afterwards. */
    private void updateStalls() {
        for (SimulatedHost from : simulation.hosts) {
            stalled[from.id] = 0;
            for (SimulatedHost to : simulation.hosts) {
                boolean open = from.docker.isActiveManager() && to.docker.isActiveManager();
                long change = from.reaches(to) ? -1000 : 500;
                backoff[from.id][to.id] = open ? Math.clamp(backoff[from.id][to.id] + change, 0, MAX_BACKOFF) : 0;
                if (backoff[from.id][to.id] > STALL_THRESHOLD) {
                    stalled[from.id] |= Bits.of(to.id);
                }
            }
        }
    }

    boolean isStalled(SimulatedHost from, SimulatedHost to) {
        return Bits.contains(stalled[from.id], to.id);
    }

    void resetConnection(SimulatedHost from, SimulatedHost to) {
        backoff[from.id][to.id] = 0;
        backoff[to.id][from.id] = 0;
    }

    /** Returns the hosts to which the host has a working connection, including the host itself. */
    int connectedHosts(SimulatedHost host) {
        return simulation.networks.reachableFrom(simulation.scenario.swarmNetwork(), host.id) & ~stalled[host.id];
    }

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
    void branchOff(SimulatedDocker forced) {
        RaftStore store = forced.replica;
        for (RaftStore.Node node : store.nodes()) {
            store = store.with(node.withMember(forced.hasNodeId(node.id())));
        }
        forced.branch = forced.branch.fork(forced, store, simulation.time.now());
        forced.evictionDueAt = OptionalLong.empty();
        branches.add(forced.branch);
        elect(forced.branch, forced);
        forced.syncWithLeader();
        for (SimulatedDocker worker : simulation.daemons) {
            if (worker.joinedThrough != null && worker.isActive()) {
                worker.registersAt =
                        simulation.time.now() + (simulation.random.nextBoolean() ? 0 : simulation.randomDelay(10, 35));
                if (!worker.joinedThrough.docker.isRunning() || !worker.host.reaches(worker.joinedThrough)) {
                    worker.cutOffBy = forced;
                }
            }
        }
    }

    /** Returns the running members of the branch, whether or not they can reach each other. */
    int voters(RaftBranch branch) {
        int voters = 0;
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

    private void evictIfSuperseded(SimulatedDocker docker, long now) {
        Optional<RaftBranch> newer = docker.isActiveManager() ? findSupersedingBranch(docker) : Optional.empty();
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
            docker.inLimbo = simulation.scenario.has(Scenario.Trait.LIMBO) && simulation.random.nextBoolean();
            docker.host.trace("is thrown out of its old cluster" + (docker.inLimbo ? ", into limbo" : ""));
            simulation.recordActivity();
        }
    }

    private Optional<RaftBranch> findSupersedingBranch(SimulatedDocker docker) {
        for (RaftBranch branch : branches) {
            if (branch.leader != null
                    && docker.host.reaches(branch.leader.host)
                    && branch.descendsFrom(docker.branch)) {
                return Optional.of(branch);
            }
        }
        return Optional.empty();
    }

    /**
     * Updates the node's session. A worker prefers its current branch, and otherwise joins any branch that lists it.
     */
    private void updateSession(SimulatedDocker docker) {
        if (docker.hasLeader()) {
            if (docker.findNodeIn(docker.branch).filter(RaftStore.Node::member).isEmpty()) {
                docker.replica = null;
                docker.host.trace("is no manager any more");
            }
        }
        docker.hasSession = docker.hasLeader();
        if (docker.replica != null || !docker.isActive()) {
            return;
        }
        RaftBranch target = null;
        for (SimulatedDocker manager : simulation.daemons) {
            if (target != docker.branch
                    && manager.hasLeader()
                    && docker.host.reaches(manager.host)
                    && docker.findNodeIn(manager.branch).isPresent()) {
                target = manager.branch;
            }
        }
        if (target != null && (target == docker.branch || simulation.time.now() >= docker.registersAt)) {
            docker.branch = target;
            docker.hasSession = true;
            docker.booting = false;
        }
    }

    private void checkHeartbeat(RaftBranch branch, RaftStore.Node node, long now) {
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
                node.manager() && docker.replica == null && !docker.inLimbo && now >= docker.promotionDueAt;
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
