package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.world.Question;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The true state of one host's Docker daemon in the simulation. Agents see this state only through
 * {@link EngineApi}, whereas the invariant checkers read it directly. As in real Docker, a restart or a force
 * ({@code docker swarm init --force-new-cluster}) continues even if its caller dies. Times are simulated
 * milliseconds.
 */
final class Docker {
    /** How long the daemon keeps answering and voting after a restart was requested. */
    private static final long SHUTDOWN_TIME = 2000;

    /** How long a container that ignores SIGTERM keeps running. */
    private static final long KILL_TIMEOUT = 12_000;

    /** How long after the last contact with a stale leader the API starts to report that there is no leader. */
    private static final long STALE_LEADER_TIMEOUT = 11_000;

    final Host host;
    private final Simulation simulation;
    Timeline.Owner daemon = new Timeline.Owner();
    private boolean started = true;
    private boolean restarting;

    /** Null while the daemon is not in a Swarm. */
    private @Nullable String nodeId;

    Branch branch;

    /** The local replica of the Raft state. Null on a worker, and on a manager that was evicted from Raft. */
    @Nullable
    Store copy;

    boolean forcing;
    int starts;

    /** Whether Raft has a recent snapshot, which lets a single manager skip the election after a restart. */
    boolean hasSnapshot;

    /** Whether the daemon was forced since its last start, and by whom. */
    Forced forced = Forced.NO;

    enum Forced {
        NO,
        BY_AGENT,
        BY_HAND
    }

    /** The manager through which a worker joined, which is its only seed for gossip. Null on a manager. */
    @Nullable
    Host joinedThrough;

    /** The daemon, if any, whose force has cut this daemon off from the overlay gossip until a restart. */
    @Nullable
    Docker cutOffBy;

    /** When a worker finds a forced manager. That takes time, because the worker also tries the lost managers. */
    long registersAt;

    /** Whether the node is stuck outside Raft although it has the manager role. */
    boolean limbo;

    /** Whether the daemon is stuck in a join that never completes. */
    boolean joinHangs;

    /** Whether a restart was requested and the daemon has not stopped yet. */
    boolean doomed;

    /** Whether the daemon has not seen a leader since it started. */
    boolean booting;

    /** Whether the node is connected to a leader. */
    boolean session = true;

    /** When this manager will be evicted from its old Raft group, if it has met the leader of a forced cluster. */
    OptionalLong leavesAt = OptionalLong.empty();

    /** The earliest time at which an evicted manager becomes a Raft member again. */
    long joinsAt;

    long evictedAt = Simulation.LONG_AGO;

    /** When the API starts to return "no leader" errors instead of timing out. */
    long leaderlessAt;

    boolean networkDead;
    boolean gossipLost;

    /** Incremented whenever the overlay gossip restarts. */
    int gossip;

    /** The gossip generation in which the ingress load balancer was announced. */
    int balancer;

    Instant balancerCreated;

    final List<Store.Task> containers = new ArrayList<>();

    /** When each task received its stop signal, by task ID. */
    final Map<String, Instant> exited = new HashMap<>();

    /** Whether the {@code restart=always} container that its owner had stopped is running again. */
    boolean retiredRuns;

    boolean standaloneRuns = true;
    boolean standaloneAttached = true;
    Instant standaloneStarted;

    /** When each leftover VXLAN link went down, by interface index. */
    final Map<Integer, Long> links = new TreeMap<>();

    Docker(Host host) {
        this.host = host;
        this.simulation = host.world;
        this.nodeId = "m" + host.id;
        this.balancerCreated = host.wall().minus(Duration.ofDays(1));
        this.standaloneStarted = balancerCreated;
    }

    boolean isInSwarm() {
        return nodeId != null;
    }

    /** Returns the node ID of a daemon that is in a Swarm. */
    String nodeId() {
        return Objects.requireNonNull(nodeId);
    }

    boolean hasNodeId(String id) {
        return id.equals(nodeId);
    }

    /** Returns this daemon's entry in the node list of the given branch. */
    Optional<Store.Node> findNodeIn(Branch raftBranch) {
        return Optional.ofNullable(nodeId).flatMap(raftBranch.store::findNode);
    }

    boolean runs() {
        return started && !host.isPaused();
    }

    /** Returns whether the daemon's Swarm node is running. */
    boolean isActive() {
        return runs() && !forcing && isInSwarm();
    }

    boolean canStartTasks() {
        return !networkDead && !doomed && links.isEmpty();
    }

    /** Returns whether the node is a running manager, so that its Swarm port is open. */
    boolean listens() {
        return copy != null && isActive();
    }

    /** Returns the leader that this daemon believes it has, which may have lost its quorum without noticing. */
    Optional<Docker> leader() {
        if (isLed()) {
            return Optional.of(branch.leader);
        }
        boolean followsStaleLeader =
                listens() && !booting && simulation.time.now() < branch.deposedUntil && isConnectedTo(branch.deposed);
        return followsStaleLeader ? Optional.of(branch.deposed) : Optional.empty();
    }

    /** Returns whether this manager is connected to a leader that really has a quorum. */
    boolean isLed() {
        return listens() && isConnectedTo(branch.leader);
    }

    private boolean isConnectedTo(@Nullable Docker other) {
        return other != null
                && other.listens()
                && other.branch == branch
                && Bits.has(simulation.raft.connected(host), other.host.id);
    }

    /** Replicates the leader's state, and emits the Docker events for the changes. */
    void see() {
        if (leader().isPresent()) {
            leaderlessAt = simulation.time.now() + (isLed() ? simulation.between(20, 31) : STALE_LEADER_TIMEOUT);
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

    /** Starts or stops the daemon according to the host's active faults. */
    void supervise() {
        boolean shouldRun = !restarting && !host.has(Fault.Kind.POWER) && !host.has(Fault.Kind.ENGINE);
        if (shouldRun == started) {
            return;
        }
        started = shouldRun;
        daemon.end();
        daemon = new Timeline.Owner();
        forcing = false;
        session = false;
        containers.clear();
        if (started) {
            booting = true;
            starts++;
            forced = Forced.NO;
            leaderlessAt = simulation.time.now() + simulation.between(10, 21);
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

    /** Sends SIGTERM to the task's container. One container in three ignores the signal until it is killed. */
    void stop(Store.Task task) {
        if (exited.putIfAbsent(task.id(), host.wall()) == null) {
            long duration = host.random.nextInt(3) == 0 ? KILL_TIMEOUT : simulation.between(0, 3);
            simulation.time.at(simulation.time.now() + duration, daemon, () -> {
                containers.remove(task);
                host.event(Question.Change.CONTAINER);
            });
        }
    }

    boolean isStopping(Store.Task task) {
        return exited.containsKey(task.id());
    }

    void restart(long duration) {
        stopTasks();
        // Docker will try to start the standalone container before its overlay network exists, and fail.
        standaloneRuns = false;
        doomed = true;
        simulation.time.at(simulation.time.now() + SHUTDOWN_TIME, () -> {
            doomed = false;
            restarting = true;
            retiredRuns = true;
            supervise();
        });
        simulation.time.at(simulation.time.now() + duration, () -> {
            restarting = false;
            supervise();
        });
    }

    /** Stops the local tasks and, if the force succeeds, makes this node the only manager after the given duration. */
    void force(long duration, boolean succeeds, boolean byAgent) {
        boolean mayBreakNetwork = simulation.scenario.has(Scenario.Trait.DEAD_NETWORKS);
        forcing = true;
        stopTasks();
        simulation.time.at(simulation.time.now() + duration, daemon, () -> {
            forcing = false;
            host.tell(succeeds ? "was forced, and leads" : "was not forced after all");
            if (succeeds && copy != null) {
                networkDead = mayBreakNetwork && host.random.nextBoolean();
                gossip++;
                hasSnapshot = false;
                forced = byAgent ? Forced.BY_AGENT : Forced.BY_HAND;
                host.actedAt = simulation.time.now();
                simulation.raft.branchOff(this);
                branch.byHand = !byAgent;
                simulation.data.forced(this, byAgent);
            }
        });
    }

    void leave() {
        stopTasks();
        nodeId = null;
        copy = null;
        limbo = false;
        joinHangs = false;
        leavesAt = OptionalLong.empty();
        standaloneAttached = false;
    }

    void join(Branch target, boolean manager, boolean drained) {
        nodeId = simulation.newId("m" + host.id + "n");
        branch = target;
        Set<String> labels = drained ? Set.of(Store.Node.OPERATOR_DRAIN) : Set.of();
        target.store = target.store.with(Store.Node.ready(host, manager, labels, 0));
        copy = manager ? target.store : null;
        target.reached |= Bits.of(host.id);
        startNetwork();
        see();
        host.tell("has joined as " + nodeId);
    }

    @Override
    public String toString() {
        return host.name;
    }
}
