package dev.holdfast.swarm.world;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * The managers as they truly are, reduced to what healing can see of them. A leader needs connections to most members; an election takes
 * 10 to 20 s; a leader that has lost the others goes on answering for as long; whoever meets a cluster that was made by a force of its own
 * old one is thrown out after 14 to 21 s, and is a manager again after 42 to 57.
 */
final class Raft {

    /** TCP doubles the time between its retries up to this, milliseconds. */
    private static final long MAX_STALL = 120_000;

    final List<Branch> branches = new ArrayList<>();
    private final Simulation world;

    /** For each pair of hosts, for how long their connection would stay stalled if their link worked from now on. */
    private final long[][] stall;

    private final int[] stalled;

    Raft(Simulation world) {
        this.world = world;
        this.stalled = new int[world.hosts.size() + 1];
        this.stall = new long[stalled.length][stalled.length];
        int managers = world.scenario.managers();
        List<Store.Node> nodes = world.hosts.stream()
                .map(h -> new Store.Node(
                        h.docker.nodeId, h, h.id <= managers, h.id <= managers, "ready", Set.of(Store.Node.OWN), 10))
                .toList();
        Branch first =
                new Branch(null, null, world.scheduler.deploy(new Store(10, nodes, List.of(), List.of(), false)), 0);
        first.leader = world.host(1 + world.random.nextInt(managers)).docker;
        branches.add(first);
        for (Docker engine : world.engines) {
            engine.branch = first;
            engine.copy = engine.host.id <= managers ? first.store : null;
            engine.joinedThrough = engine.copy == null ? world.host(1 + world.random.nextInt(managers)) : null;
        }
    }

    void second() {
        long now = world.time.now();
        if (world.scenario.has(Scenario.Trait.STALLS)) {
            stall();
        }
        branches.forEach(branch -> lead(branch, now));
        for (Docker engine : world.engines) {
            meet(engine, now);
            connect(engine);
        }
        for (Branch branch : branches) {
            if (branch.leader != null) {
                for (Store.Node node : branch.store.nodes()) {
                    hear(branch, node, now);
                }
                for (Store.Node node : branch.store.nodes()) {
                    followRole(branch, node, now);
                }
                world.scheduler.second(branch);
            }
        }
        world.engines.forEach(Docker::see);
    }

    private void stall() {
        for (Host a : world.hosts) {
            stalled[a.id] = 0;
            for (Host b : world.hosts) {
                boolean open = a.docker.listens() && b.docker.listens();
                stall[a.id][b.id] =
                        open ? Math.clamp(stall[a.id][b.id] + (a.reaches(b) ? -1000 : 500), 0, MAX_STALL) : 0;
                stalled[a.id] |= stall[a.id][b.id] > 2000 ? Bits.of(b.id) : 0;
            }
        }
    }

    boolean isStalled(Host a, Host b) {
        return Bits.has(stalled[a.id], b.id);
    }

    void reset(Host a, Host b) {
        stall[a.id][b.id] = 0;
        stall[b.id][a.id] = 0;
    }

    /** {@return the hosts to which its connections work, itself among them} */
    int connected(Host host) {
        return world.networks.linkedTo(world.scenario.swarm(), host.id) & ~stalled[host.id];
    }

    private void lead(Branch branch, long now) {
        int voters = voters(branch);
        if (branch.leader != null) {
            if (canLead(branch, voters, branch.leader.host)) {
                branch.ledAt = now;
                branch.reached = voters & connected(branch.leader.host);
                return;
            }
            branch.deposed = branch.leader;
            branch.deposedUntil = now + world.between(10, 20);
            branch.leader = null;
        }
        Docker candidate = candidate(branch, voters);
        if (candidate == null) {
            branch.electsAt = 0;
        } else if (branch.electsAt == 0) {
            branch.electsAt =
                    now + (branch.store.members() == 1 && candidate.hasSnapshot ? 2000 : world.between(10, 20));
        } else if (now >= branch.electsAt) {
            elect(branch, candidate);
            candidate.host.tell("leads %s of %d".formatted(Scenario.digits(branch.reached), branch.store.members()));
        }
    }

    /** A new leader has heard nobody yet, and gives each node half a minute. */
    private void elect(Branch branch, Docker leader) {
        branch.leader = leader;
        branch.awaited.clear();
        branch.electsAt = 0;
        branch.deposed = null;
        branch.ledAt = world.time.now();
        branch.reached = voters(branch) & connected(leader.host);
        for (Store.Node node : branch.store.nodes()) {
            if (!node.isDown()) {
                branch.store = branch.store.with(node.withState("unknown"));
                branch.downAt.put(node.id(), world.time.now() + world.between(27, 32));
            }
        }
        world.stir();
    }

    /** A force has worked. */
    void branchOff(Docker forced) {
        Store store = forced.copy;
        for (Store.Node node : store.nodes()) {
            store = store.with(node.withMember(node.id().equals(forced.nodeId)));
        }
        forced.branch = new Branch(forced.branch, forced, store, world.time.now());
        forced.leavesAt = 0;
        branches.add(forced.branch);
        elect(forced.branch, forced);
        forced.see();
        for (Docker worker : world.engines) {
            if (worker.joinedThrough != null && worker.isActive()) {
                worker.registersAt = world.time.now() + (world.random.nextBoolean() ? 0 : world.between(10, 35));
                if (!worker.joinedThrough.docker.runs() || !worker.host.reaches(worker.joinedThrough)) {
                    worker.cutOffBy = forced;
                }
            }
        }
    }

    /** {@return the members that take part in votes, wherever they are} */
    int voters(Branch branch) {
        int voters = 0;
        for (Store.Node node : branch.store.nodes()) {
            if (node.member() && node.host().docker.listens() && isOn(branch, node)) {
                voters |= Bits.of(node.host().id);
            }
        }
        return voters;
    }

    private static boolean isOn(Branch branch, Store.Node node) {
        return node.host().docker.branch == branch && node.host().docker.nodeId.equals(node.id());
    }

    static boolean isHeard(Branch branch, Store.Node node) {
        return node.host().docker.session && isOn(branch, node);
    }

    private boolean canLead(Branch branch, int voters, Host host) {
        return Bits.has(voters, host.id) && Bits.count(voters & connected(host)) >= branch.store.quorum();
    }

    /** {@return whether a change that is made on this engine is stored} */
    boolean commits(Docker engine) {
        return engine.isLed() && canLead(engine.branch, voters(engine.branch), engine.branch.leader.host);
    }

    /** {@return who could lead this branch now, null if nobody} */
    private Docker candidate(Branch branch, int voters) {
        int first = world.random.nextInt(world.hosts.size());
        for (int i = 0; i < world.hosts.size(); i++) {
            Host host = world.hosts.get((first + i) % world.hosts.size());
            if (canLead(branch, voters, host)) {
                return host.docker;
            }
        }
        return null;
    }

    /** {@return the greatest group around one member that is a quorum of this branch, or could be one at once; 0 if there is none} */
    int quorum(Branch branch) {
        return quorum(voters(branch), branch.store.quorum());
    }

    int quorum(int voters, int needed) {
        int best = 0;
        for (int id = 1; id <= world.hosts.size(); id++) {
            int group = Bits.has(voters, id) ? voters & world.networks.linkedTo(world.scenario.swarm(), id) : 0;
            if (Bits.count(group) >= needed && Bits.count(group) > Bits.count(best)) {
                best = group;
            }
        }
        return best;
    }

    private void meet(Docker engine, long now) {
        Branch newer = engine.listens() ? thatThrowsOut(engine) : null;
        if (newer == null) {
            engine.leavesAt = 0;
        } else if (engine.leavesAt == 0) {
            engine.leavesAt = now + world.between(14, 21);
            engine.joinsAt = now + world.between(42, 57);
            world.stir();
        } else if (now >= engine.leavesAt) {
            engine.branch = newer;
            engine.copy = null;
            engine.evictedAt = now;
            engine.limbo = world.scenario.has(Scenario.Trait.LIMBO) && world.random.nextBoolean();
            engine.host.tell("is thrown out of its old cluster" + (engine.limbo ? ", into limbo" : ""));
            world.stir();
        }
    }

    private Branch thatThrowsOut(Docker engine) {
        for (Branch branch : branches) {
            if (branch.leader != null && engine.host.reaches(branch.leader.host) && branch.follows(engine.branch)) {
                return branch;
            }
        }
        return null;
    }

    /** A worker stays with its managers while they have a leader. Otherwise it takes any that know it. */
    private void connect(Docker engine) {
        if (engine.isLed()) {
            Store.Node own = engine.branch.store.node(engine.nodeId);
            if (own == null || !own.member()) {
                engine.copy = null;
                engine.host.tell("is no manager any more");
            }
        }
        engine.session = engine.isLed();
        if (engine.copy != null || !engine.isActive()) {
            return;
        }
        Branch found = null;
        for (Docker manager : world.engines) {
            if (found != engine.branch
                    && manager.isLed()
                    && engine.host.reaches(manager.host)
                    && manager.branch.store.node(engine.nodeId) != null) {
                found = manager.branch;
            }
        }
        if (found != null && (found == engine.branch || world.time.now() >= engine.registersAt)) {
            engine.branch = found;
            engine.session = true;
            engine.booting = false;
        }
    }

    private void hear(Branch branch, Store.Node node, long now) {
        if (isHeard(branch, node)) {
            branch.downAt.remove(node.id());
            if (!node.isReady()) {
                branch.store = branch.store.with(node.withState("ready"));
            }
        } else if (!node.isDown()
                && now >= branch.downAt.computeIfAbsent(node.id(), _ -> now + world.between(11, 16))) {
            branch.store = branch.store.with(node.withState("down"));
            branch.leader.host.tell("gives up " + node.id());
        }
    }

    private void followRole(Branch branch, Store.Node node, long now) {
        Docker engine = node.host().docker;
        if (node.manager()
                && engine.copy == null
                && isHeard(branch, node)
                && !engine.limbo
                && now >= engine.joinsAt
                && engine.host.reaches(branch.leader.host)) {
            branch.store = branch.store.with(node.withMember(true));
            branch.reached |= Bits.of(engine.host.id);
            engine.copy = branch.store;
            engine.host.tell("is a manager beside " + branch.leader);
            world.stir();
        } else if (!node.manager() && node.member() && world.random.nextBoolean()) {
            branch.store = branch.store.with(node.withMember(false));
        }
    }
}
