package dev.holdfast.swarm.world;

import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** The engine of a host as it truly is. What it has begun goes on whether or not anybody waits for the answer. */
final class Docker {
    final Host host;
    private final Simulation world;
    Timeline.Owner daemon = new Timeline.Owner();
    private boolean on = true;
    private boolean restarting;

    /** Empty while it is in no Swarm. */
    String nodeId;

    Branch branch;

    /** Its raft data; null on a worker, and on a manager that was thrown out. */
    Store copy;

    boolean forcing;
    /** How often the daemon has started. */
    int starts;

    /** Whether raft has a recent snapshot, which saves the only manager an election after a restart. */
    boolean hasSnapshot;

    /** Who has forced the running daemon. */
    Forced forced = Forced.NO;

    enum Forced {
        NO,
        BY_AGENT,
        BY_HAND
    }

    /** The manager through which a worker has joined, and the only one at which it looks for gossip peers. */
    Host joinedThrough;

    /** The engine whose force has cut this one off from the gossip until it is restarted; null if none has. */
    Docker cutOffBy;

    /** A worker tries the lost managers too, so it finds a forced one only at this time. */
    long registersAt;

    /** It stays outside of raft, whatever its role is. */
    boolean limbo;

    /** It has begun a join that never ends. */
    boolean joinHangs;

    /** It was told to restart, and still runs. */
    boolean doomed;

    /** It has seen no leader since it started. */
    boolean booting;

    /** Whether a leader hears it. */
    boolean session = true;

    long leavesAt;
    long joinsAt;
    long evictedAt = Simulation.LONG_AGO;

    /** From when on it says in so many words that there is no leader. */
    long leaderlessAt;

    boolean networkDead;
    boolean gossipLost;

    /** Grows when gossip starts anew. */
    int gossip;

    /** The gossip in which its load balancer was announced, and when. */
    int balancer;

    Instant balancerCreated;

    final List<Store.Task> containers = new ArrayList<>();

    /** When each task was told to stop, by id. */
    final Map<String, Instant> exited = new HashMap<>();

    /** Whether the container with {@code restart=always} runs, which its owner has stopped. */
    boolean retiredRuns;

    boolean standaloneRuns = true;
    boolean standaloneAttached = true;
    Instant standaloneStarted;

    /** Since when each VXLAN link is down, by index. */
    final Map<Integer, Long> links = new TreeMap<>();

    Docker(Host host) {
        this.host = host;
        this.world = host.world;
        this.nodeId = "m" + host.id;
        this.balancerCreated = host.wall().minus(Duration.ofDays(1));
        this.standaloneStarted = balancerCreated;
    }

    boolean runs() {
        return on && !host.isPaused();
    }

    /** {@return whether its node runs} */
    boolean isActive() {
        return runs() && !forcing && !nodeId.isEmpty();
    }

    boolean canStartTasks() {
        return !networkDead && !doomed && links.isEmpty();
    }

    /** {@return whether the manager's port is open} */
    boolean listens() {
        return copy != null && isActive();
    }

    /** {@return the leader that this engine has, as far as it knows; null if none} */
    Docker leader() {
        if (isLed()) {
            return branch.leader;
        }
        return listens() && !booting && world.time.now() < branch.deposedUntil && talksTo(branch.deposed)
                ? branch.deposed
                : null;
    }

    /** {@return whether it truly has one} */
    boolean isLed() {
        return listens() && talksTo(branch.leader);
    }

    private boolean talksTo(Docker other) {
        return other != null
                && other.listens()
                && other.branch == branch
                && Bits.has(world.raft.connected(host), other.host.id);
    }

    /** The engine learns from its leader. */
    void see() {
        if (leader() != null) {
            leaderlessAt = world.time.now() + (isLed() ? world.between(20, 31) : 11_000);
            booting = false;
        }
        if (isLed() && copy.index() != branch.store.index()) {
            if (!copy.nodes().equals(branch.store.nodes())) {
                host.event(Question.Change.NODE);
            }
            if (!copy.services().equals(branch.store.services()) || copy.hasConfig() != branch.store.hasConfig()) {
                host.event(Question.Change.SERVICE);
            }
            copy = branch.store;
        }
    }

    /** Starts or stops it, as the faults of its host say. */
    void supervise() {
        boolean wanted = !restarting && !host.has(Fault.Kind.POWER) && !host.has(Fault.Kind.ENGINE);
        if (wanted == on) {
            return;
        }
        on = wanted;
        daemon.end();
        daemon = new Timeline.Owner();
        forcing = false;

        session = false;
        containers.clear();
        if (on) {
            booting = true;
            starts++;
            forced = Forced.NO;
            leaderlessAt = world.time.now() + world.between(10, 21);
            startNetwork();
        }
        host.event(Question.Change.ENGINE);
    }

    private void startNetwork() {
        networkDead = false;
        gossipLost = false;
        cutOffBy = null;
        balancer = ++gossip;
        balancerCreated = host.wall();
    }

    private void stopTasks() {
        containers.forEach(this::stop);
        session = false;
    }

    /** Sends SIGTERM. Some programs ignore it, and write on until they are killed. */
    void stop(Store.Task task) {
        if (exited.putIfAbsent(task.id(), host.wall()) == null) {
            long takes = host.random.nextInt(3) == 0 ? 12_000 : world.between(0, 3);
            world.time.at(world.time.now() + takes, daemon, () -> {
                containers.remove(task);
                host.event(Question.Change.CONTAINER);
            });
        }
    }

    boolean isStopping(Store.Task task) {
        return exited.containsKey(task.id());
    }

    void restart(long takes) {
        stopTasks();
        // It tries to start the container before the overlay network is there.
        standaloneRuns = false;
        // The command takes a moment, in which the engine still answers and votes.
        doomed = true;
        world.time.at(world.time.now() + 2000, () -> {
            doomed = false;
            restarting = true;
            retiredRuns = true;
            supervise();
        });
        world.time.at(world.time.now() + takes, () -> {
            restarting = false;
            supervise();
        });
    }

    /** Makes it the only manager of its cluster, after that time. */
    void force(long takes, boolean works, boolean byAgent) {
        boolean races = world.scenario.has(Scenario.Trait.DEAD_NETWORKS);
        forcing = true;
        stopTasks();
        world.time.at(world.time.now() + takes, daemon, () -> {
            forcing = false;

            host.tell(works ? "was forced, and leads" : "was not forced after all");
            if (works && copy != null) {

                networkDead = races && host.random.nextBoolean();
                gossip++;
                hasSnapshot = false;
                forced = byAgent ? Forced.BY_AGENT : Forced.BY_HAND;
                host.actedAt = world.time.now();
                world.raft.branchOff(this);
                branch.byHand = !byAgent;
                world.data.forced(this, byAgent);
            }
        });
    }

    void leave() {
        stopTasks();
        nodeId = "";
        copy = null;
        limbo = false;
        joinHangs = false;

        leavesAt = 0;
        standaloneAttached = false;
    }

    void join(Branch into, boolean manager, boolean drained) {
        nodeId = world.newId("m" + host.id + "n");
        branch = into;
        into.store = into.store.with(new Store.Node(
                nodeId, host, manager, manager, "ready", drained ? Set.of(Store.Node.OPERATOR_DRAIN) : Set.of(), 0));
        copy = manager ? into.store : null;
        into.reached |= Bits.of(host.id);
        startNetwork();
        see();
        host.tell("has joined as " + nodeId);
    }

    @Override
    public String toString() {
        return host.name;
    }
}
