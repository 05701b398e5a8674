package dev.holdfast.swarm.simulation;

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
 * <p>A force ({@code docker swarm init --force-new-cluster}) forks a new {@link Branch}. A manager of an older
 * branch that reaches the new leader is evicted after 14 to 21 s, and becomes a manager of the new branch after
 * 42 to 57 s. Times are in milliseconds, and sets of hosts are {@link Bits} sets.
 */
final class Raft {

    /** The maximum of TCP's retransmission backoff. */
    private static final long MAX_BACKOFF = 120_000;

    /** The backoff above which a connection counts as stalled. */
    private static final long STALL_THRESHOLD = 2000;

    /** How soon a single manager with a recent snapshot leads again after a restart. */
    private static final long FAST_ELECTION_TIME = 2000;

    private static final long INITIAL_INDEX = 10;
    final List<Branch> branches = new ArrayList<>();
    private final Simulation simulation;

    /** For each pair of hosts, how long their connection would remain stalled if the network recovered now. */
    private final long[][] backoff;

    /** For each host, the set of hosts to which its connection is stalled. */
    private final int[] stalled;

    Raft(Simulation simulation) {
        this.simulation = simulation;
        this.stalled = new int[simulation.hosts.size() + 1];
        this.backoff = new long[stalled.length][stalled.length];
        int managers = simulation.scenario.managers();
        List<Store.Node> nodes = simulation.hosts.stream()
                .map(host -> Store.Node.ready(host, host.id <= managers, Set.of(Store.Node.OWN), INITIAL_INDEX))
                .toList();
        Branch first = Branch.initial(simulation.scheduler.deploy(Store.initial(INITIAL_INDEX, nodes)));
        first.leader = simulation.host(1 + simulation.random.nextInt(managers)).docker;
        branches.add(first);
        for (Docker docker : simulation.engines) {
            docker.branch = first;
            docker.copy = docker.host.id <= managers ? first.store : null;
            docker.joinedThrough =
                    docker.copy == null ? simulation.host(1 + simulation.random.nextInt(managers)) : null;
        }
    }

    /** Advances the control plane by one second. */
    void second() {
        long now = simulation.time.now();
        if (simulation.scenario.has(Scenario.Trait.STALLS)) {
            updateStalls();
        }
        branches.forEach(branch -> updateLeader(branch, now));
        for (Docker docker : simulation.engines) {
            evictIfSuperseded(docker, now);
            updateSession(docker);
        }
        for (Branch branch : branches) {
            if (branch.leader != null) {
                for (Store.Node node : branch.store.nodes()) {
                    checkHeartbeat(branch, node, now);
                }
                for (Store.Node node : branch.store.nodes()) {
                    reconcileRole(branch, node, now);
                }
                simulation.scheduler.second(branch);
            }
        }
        simulation.engines.forEach(Docker::see);
    }

    /** Grows the backoff by half a second for each second of packet loss, and lets it run down afterwards. */
    private void updateStalls() {
        for (Host from : simulation.hosts) {
            stalled[from.id] = 0;
            for (Host to : simulation.hosts) {
                boolean open = from.docker.listens() && to.docker.listens();
                long change = from.reaches(to) ? -1000 : 500;
                backoff[from.id][to.id] = open ? Math.clamp(backoff[from.id][to.id] + change, 0, MAX_BACKOFF) : 0;
                if (backoff[from.id][to.id] > STALL_THRESHOLD) {
                    stalled[from.id] |= Bits.of(to.id);
                }
            }
        }
    }

    boolean isStalled(Host from, Host to) {
        return Bits.has(stalled[from.id], to.id);
    }

    void reset(Host from, Host to) {
        backoff[from.id][to.id] = 0;
        backoff[to.id][from.id] = 0;
    }

    /** Returns the hosts to which the host has a working connection, including the host itself. */
    int connected(Host host) {
        return simulation.networks.linkedTo(simulation.scenario.swarm(), host.id) & ~stalled[host.id];
    }

    private void updateLeader(Branch branch, long now) {
        int voters = voters(branch);
        if (branch.leader != null) {
            if (canLead(branch, voters, branch.leader.host)) {
                branch.ledAt = now;
                branch.reached = voters & connected(branch.leader.host);
                return;
            }
            branch.deposed = branch.leader;
            branch.deposedUntil = now + simulation.between(10, 20);
            branch.leader = null;
        }
        Optional<Docker> candidate = pickCandidate(branch, voters);
        if (candidate.isEmpty()) {
            branch.electsAt = OptionalLong.empty();
        } else if (branch.electsAt.isEmpty()) {
            boolean fast = branch.store.members() == 1 && candidate.get().hasSnapshot;
            branch.electsAt = OptionalLong.of(now + (fast ? FAST_ELECTION_TIME : simulation.between(10, 20)));
        } else if (now >= branch.electsAt.getAsLong()) {
            elect(branch, candidate.get());
            branch.leader.host.tell(
                    "leads %s of %d".formatted(ScenarioFormat.formatHosts(branch.reached), branch.store.members()));
        }
    }

    /** Installs a leader, which marks the nodes as unknown and gives them half a minute to send a heartbeat. */
    private void elect(Branch branch, Docker leader) {
        branch.leader = leader;
        branch.awaited.clear();
        branch.electsAt = OptionalLong.empty();
        branch.deposed = null;
        branch.ledAt = simulation.time.now();
        branch.reached = voters(branch) & connected(leader.host);
        for (Store.Node node : branch.store.nodes()) {
            if (!node.isDown()) {
                branch.store = branch.store.with(node.withState("unknown"));
                branch.downAt.put(node.id(), simulation.time.now() + simulation.between(27, 32));
            }
        }
        simulation.stir();
    }

    /** Completes a force: forks a branch from the daemon's replica, with that daemon as the only member. */
    void branchOff(Docker forced) {
        Store store = forced.copy;
        for (Store.Node node : store.nodes()) {
            store = store.with(node.withMember(forced.hasNodeId(node.id())));
        }
        forced.branch = forced.branch.fork(forced, store, simulation.time.now());
        forced.leavesAt = OptionalLong.empty();
        branches.add(forced.branch);
        elect(forced.branch, forced);
        forced.see();
        for (Docker worker : simulation.engines) {
            if (worker.joinedThrough != null && worker.isActive()) {
                worker.registersAt =
                        simulation.time.now() + (simulation.random.nextBoolean() ? 0 : simulation.between(10, 35));
                if (!worker.joinedThrough.docker.runs() || !worker.host.reaches(worker.joinedThrough)) {
                    worker.cutOffBy = forced;
                }
            }
        }
    }

    /** Returns the running members of the branch, whether or not they can reach each other. */
    int voters(Branch branch) {
        int voters = 0;
        for (Store.Node node : branch.store.nodes()) {
            if (node.member() && node.host().docker.listens() && isOnBranch(branch, node)) {
                voters |= Bits.of(node.host().id);
            }
        }
        return voters;
    }

    private static boolean isOnBranch(Branch branch, Store.Node node) {
        return node.host().docker.branch == branch && node.isCurrent();
    }

    static boolean isHeard(Branch branch, Store.Node node) {
        return node.host().docker.session && isOnBranch(branch, node);
    }

    private boolean canLead(Branch branch, int voters, Host host) {
        return Bits.has(voters, host.id) && Bits.count(voters & connected(host)) >= branch.store.quorum();
    }

    /** Returns whether a change that is submitted to this daemon would reach a quorum. */
    boolean commits(Docker docker) {
        return docker.isLed() && canLead(docker.branch, voters(docker.branch), docker.branch.leader.host);
    }

    /** Picks a random member that reaches a quorum. */
    private Optional<Docker> pickCandidate(Branch branch, int voters) {
        int first = simulation.random.nextInt(simulation.hosts.size());
        for (int i = 0; i < simulation.hosts.size(); i++) {
            Host host = simulation.hosts.get((first + i) % simulation.hosts.size());
            if (canLead(branch, voters, host)) {
                return Optional.of(host.docker);
            }
        }
        return Optional.empty();
    }

    /** Returns the largest set of voters that one voter reaches, or the empty set (0) if that is not a quorum. */
    int quorum(Branch branch) {
        return quorum(voters(branch), branch.store.quorum());
    }

    int quorum(int voters, int needed) {
        int best = 0;
        for (int id = 1; id <= simulation.hosts.size(); id++) {
            int group =
                    Bits.has(voters, id) ? voters & simulation.networks.linkedTo(simulation.scenario.swarm(), id) : 0;
            if (Bits.count(group) >= needed && Bits.count(group) > Bits.count(best)) {
                best = group;
            }
        }
        return best;
    }

    private void evictIfSuperseded(Docker docker, long now) {
        Optional<Branch> newer = docker.listens() ? findSupersedingBranch(docker) : Optional.empty();
        if (newer.isEmpty()) {
            docker.leavesAt = OptionalLong.empty();
        } else if (docker.leavesAt.isEmpty()) {
            docker.leavesAt = OptionalLong.of(now + simulation.between(14, 21));
            docker.joinsAt = now + simulation.between(42, 57);
            simulation.stir();
        } else if (now >= docker.leavesAt.getAsLong()) {
            docker.branch = newer.get();
            docker.copy = null;
            docker.evictedAt = now;
            docker.limbo = simulation.scenario.has(Scenario.Trait.LIMBO) && simulation.random.nextBoolean();
            docker.host.tell("is thrown out of its old cluster" + (docker.limbo ? ", into limbo" : ""));
            simulation.stir();
        }
    }

    private Optional<Branch> findSupersedingBranch(Docker docker) {
        for (Branch branch : branches) {
            if (branch.leader != null && docker.host.reaches(branch.leader.host) && branch.follows(docker.branch)) {
                return Optional.of(branch);
            }
        }
        return Optional.empty();
    }

    /**
     * Updates the node's session. A worker prefers its current branch, and otherwise joins any branch that lists it.
     */
    private void updateSession(Docker docker) {
        if (docker.isLed()) {
            if (docker.findNodeIn(docker.branch).filter(Store.Node::member).isEmpty()) {
                docker.copy = null;
                docker.host.tell("is no manager any more");
            }
        }
        docker.session = docker.isLed();
        if (docker.copy != null || !docker.isActive()) {
            return;
        }
        Branch target = null;
        for (Docker manager : simulation.engines) {
            if (target != docker.branch
                    && manager.isLed()
                    && docker.host.reaches(manager.host)
                    && docker.findNodeIn(manager.branch).isPresent()) {
                target = manager.branch;
            }
        }
        if (target != null && (target == docker.branch || simulation.time.now() >= docker.registersAt)) {
            docker.branch = target;
            docker.session = true;
            docker.booting = false;
        }
    }

    private void checkHeartbeat(Branch branch, Store.Node node, long now) {
        if (isHeard(branch, node)) {
            branch.downAt.remove(node.id());
            if (!node.isReady()) {
                branch.store = branch.store.with(node.withState("ready"));
            }
        } else if (!node.isDown()
                && now >= branch.downAt.computeIfAbsent(node.id(), _ -> now + simulation.between(11, 16))) {
            branch.store = branch.store.with(node.withState("down"));
            branch.leader.host.tell("gives up " + node.id());
        }
    }

    /** Adds a node with the manager role to Raft, or removes a demoted node after a random delay. */
    private void reconcileRole(Branch branch, Store.Node node, long now) {
        Docker docker = node.host().docker;
        boolean awaitsPromotion = node.manager() && docker.copy == null && !docker.limbo && now >= docker.joinsAt;
        if (awaitsPromotion && isHeard(branch, node) && docker.host.reaches(branch.leader.host)) {
            branch.store = branch.store.with(node.withMember(true));
            branch.reached |= Bits.of(docker.host.id);
            docker.copy = branch.store;
            docker.host.tell("is a manager beside " + branch.leader);
            simulation.stir();
        } else if (!node.manager() && node.member() && simulation.random.nextBoolean()) {
            branch.store = branch.store.with(node.withMember(false));
        }
    }
}
