package dev.holdfast.swarm.simulation;

import dev.holdfast.swarm.core.world.queries.Query;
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
 * {@link SimulatedDockerApi}, whereas the invariant checkers read it directly. As in real Docker, a restart or a forced
 * recovery continues even if its caller dies. Times are simulated milliseconds.
 *
 * <p>The state has three largely independent parts:
 *
 * <ol>
 *   <li>The process. Faults stop and start it through {@link #applyFaults}. A {@link #restart} passes through
 *       {@link #shuttingDown} and then {@link #downForRestart}.
 *   <li>The Swarm membership. A daemon with a node ID belongs to one {@link #branch}, and acts as a manager while it
 *       has a {@link #replica}. After a recovery elsewhere, {@link SimulatedRaft} evicts such a manager from Raft, and
 *       later promotes it in the new cluster unless it is {@link #stuckOutsideRaft}.
 *   <li>The overlay network and the containers. Daemons exchange overlay routes by gossip. Forcing can break the
 *       overlay or the gossip, and a restart or a new join repairs both.
 * </ol>
 *
 * <p>The simulation runs one thread at a time, so its other classes update the fields directly.
 */
final class SimulatedDocker {
    /** How long the daemon keeps answering and voting after a restart was requested. */
    private static final long SHUTDOWN_TIME = 2000;

    /** How long a container that ignores SIGTERM keeps running. */
    private static final long KILL_TIMEOUT = 12_000;

    /** How long after the last contact with a stale leader the API starts to report that there is no leader. */
    private static final long STALE_LEADER_TIMEOUT = 11_000;

    final SimulatedHost host;
    private final Simulation simulation;

    // ---- Process

    /** Owns the daemon's pending events. Each start and stop replaces the process, which cancels those events. */
    VirtualTime.VirtualProcess process = new VirtualTime.VirtualProcess();

    private boolean started = true;
    int startCount;

    /** Whether a restart was requested and the daemon has not stopped yet. */
    boolean shuttingDown;

    /** Whether a restart has stopped the daemon and not started it again yet. */
    private boolean downForRestart;

    // ---- Swarm membership

    /** Null while the daemon is not in a Swarm. */
    private @Nullable String nodeId;

    /** The Raft group to which the node belongs or last belonged. Each forced recovery creates a new group. */
    RaftBranch branch;

    /** The local replica of the Raft state. Null on a worker, and on a manager that was evicted from Raft. */
    @Nullable
    RaftStore replica;

    /** Whether the daemon is forcing a new cluster, during which the Swarm node is stopped. */
    boolean forcing;

    /** Whether Raft has a recent snapshot, which lets a single manager skip the election after a restart. */
    boolean hasSnapshot;

    /** Whether the daemon was forced since its last start, and by whom. */
    Forced forced = Forced.NO;

    enum Forced {
        NO,
        BY_AGENT,
        BY_OPERATOR
    }

    /** The manager through which a worker joined, which is its only seed for gossip. Null on a manager. */
    @Nullable
    SimulatedHost joinedThrough;

    /** The daemon, if any, whose forced recovery has cut this daemon off from the overlay gossip until a restart. */
    @Nullable
    SimulatedDocker gossipCutOffBy;

    /** When a worker finds a forced manager. That takes time, because the worker also tries the lost managers. */
    long findsNewBranchAt;

    /** Whether the node is stuck outside Raft although it has the manager role. */
    boolean stuckOutsideRaft;

    /** Whether the daemon is stuck in a join that never completes. */
    boolean joinHangs;

    /** Whether the daemon has not seen a leader since it started. */
    boolean awaitingFirstLeader;

    /** Whether the node is connected to a leader. */
    boolean hasSession = true;

    /** When this manager will be evicted from its old Raft group, if it has met the leader of a forced cluster. */
    OptionalLong evictionDueAt = OptionalLong.empty();

    /** The earliest time at which an evicted manager becomes a Raft member again. */
    long promotionDueAt;

    long evictedAt = Simulation.LONG_AGO;
    /** When the removed manager stops forwarding. The value stays present until the leader marks the node Down. */
    OptionalLong forwardsUntil = OptionalLong.empty();

    /** When the API starts to return "no leader" errors instead of timing out. */
    long reportsNoLeaderAt;

    // ---- Overlay network and containers

    /** Whether a forced recovery has broken this node's overlay network, which a restart or a new join repairs. */
    boolean overlayBroken;

    /** Whether {@link Fault.Kind#GOSSIP_LOST} has removed the daemon from the gossip. */
    boolean gossipLost;

    /** Whether {@link Fault.Kind#SELF_DROPPED} is in effect. */
    boolean selfDropped;

    /** Incremented whenever the overlay gossip restarts. */
    int gossipGeneration;

    /** The gossip generation in which the ingress load balancer was announced. */
    int balancerGeneration;

    Instant balancerCreated;

    /** The tasks whose containers run on this host, including containers that are stopping. */
    final List<RaftStore.Task> containers = new ArrayList<>();

    /** When each task received its stop signal, by task ID. */
    final Map<String, Instant> stopSignalTimes = new HashMap<>();

    /** Whether the {@code restart=always} container that its owner had stopped is running again. */
    boolean stoppedContainerRunning;

    /** Whether the standalone container from {@link Scenario.Trait#STANDALONE} is running. */
    boolean standaloneRunning = true;

    /** Whether the standalone container is attached to its overlay network. Leaving the Swarm detaches it. */
    boolean standaloneAttached = true;

    /** Whether the daemon has a record of a timed-out attempt to attach the standalone container to its network. */
    boolean standaloneAttachTimedOut;

    /** Whether the standalone container has failed to attach to its network, and has not run since. */
    boolean standaloneAwaitsNetwork;

    Instant standaloneStarted;

    /** When each leftover VXLAN link went down, by interface index. */
    final Map<Integer, Long> staleLinks = new TreeMap<>();

    SimulatedDocker(SimulatedHost host) {
        this.host = host;
        this.simulation = host.simulation;
        this.nodeId = "m" + host.id;
        this.balancerCreated = host.wallClock().minus(Duration.ofDays(1));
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
    Optional<RaftStore.Node> findNodeIn(RaftBranch raftBranch) {
        return Optional.ofNullable(nodeId).flatMap(raftBranch.store::findNode);
    }

    boolean isPausedOrDrained() {
        return findNodeIn(branch)
                .filter(node -> node.isPaused() || node.isDrained())
                .isPresent();
    }

    boolean isRunning() {
        return started && !host.isPaused();
    }

    /** Returns whether the daemon's Swarm node is running. */
    boolean isActive() {
        return isRunning() && !forcing && isInSwarm();
    }

    boolean isGossiping() {
        return isActive() && !overlayBroken && !gossipLost && gossipCutOffBy == null;
    }

    boolean gossipsWith(SimulatedDocker other) {
        return isGossiping()
                && other.isGossiping()
                && host.reaches(other.host)
                && !host.has(Fault.Kind.GOSSIP_PORT_BLOCKED)
                && !other.host.has(Fault.Kind.GOSSIP_PORT_BLOCKED);
    }

    boolean canStartTasks() {
        return !overlayBroken && !shuttingDown && staleLinks.isEmpty();
    }

    /** Returns whether the node is a running manager, so that its Swarm port is open. */
    boolean isActiveManager() {
        return replica != null && isActive();
    }

    /** Returns the leader that this daemon believes it has, which may have lost its quorum without noticing. */
    Optional<SimulatedDocker> perceivedLeader() {
        if (hasLeader()) {
            return Optional.of(branch.leader);
        }
        boolean followsStaleLeader = isActiveManager()
                && !awaitingFirstLeader
                && simulation.time.now() < branch.staleLeaderUntil
                && isConnectedTo(branch.staleLeader);
        return followsStaleLeader ? Optional.of(branch.staleLeader) : Optional.empty();
    }

    /** Returns whether this manager is connected to a leader that really has a quorum. */
    boolean hasLeader() {
        return isActiveManager() && isConnectedTo(branch.leader);
    }

    private boolean isConnectedTo(@Nullable SimulatedDocker other) {
        return other != null
                && other.isActiveManager()
                && other.branch == branch
                && Bits.contains(simulation.raft.connectedHostSet(host), other.host.id);
    }

    /** Replicates the leader's state, and emits the Docker events for the changes. */
    void syncWithLeader() {
        if (perceivedLeader().isPresent()) {
            // Each contact with a leader postpones the time at which the API would report the leader's loss.
            reportsNoLeaderAt = simulation.time.now()
                    + (hasLeader() ? simulation.randomMillis(20_000, 31_000) : STALE_LEADER_TIMEOUT);
            awaitingFirstLeader = false;
        }
        if (hasLeader() && replica.index() != branch.store.index()) {
            if (!replica.nodes().equals(branch.store.nodes())) {
                host.emitDockerEvent(Query.EventType.NODE);
            }
            if (!replica.services().equals(branch.store.services())
                    || !replica.configs().equals(branch.store.configs())) {
                host.emitDockerEvent(Query.EventType.SERVICE);
            }
            replica = branch.store;
        }
    }

    /** Starts or stops the daemon according to the host's active faults. */
    void applyFaults() {
        boolean shouldRun = !downForRestart && !host.has(Fault.Kind.POWER_OFF) && !host.has(Fault.Kind.DOCKER_DOWN);
        if (shouldRun == started) {
            return;
        }
        started = shouldRun;
        process.kill();
        process = new VirtualTime.VirtualProcess();
        forcing = false;
        hasSession = false;
        containers.clear();
        if (started) {
            onStart();
        } else if (host.has(Fault.Kind.DOCKER_DOWN)) {
            host.dockerFailedAt = simulation.time.now();
        }
        host.emitDockerEvent(Query.EventType.DAEMON);
    }

    private void onStart() {
        awaitingFirstLeader = true;
        startCount++;
        standaloneAttachTimedOut = !standaloneRunning && isPausedOrDrained();
        standaloneAwaitsNetwork |= standaloneAttachTimedOut;
        forced = Forced.NO;
        reportsNoLeaderAt = simulation.time.now() + simulation.randomMillis(10_000, 21_000);
        startNetwork();
    }

    private void startNetwork() {
        overlayBroken = false;
        gossipLost = false;
        selfDropped = false;
        gossipCutOffBy = null;
        balancerGeneration = ++gossipGeneration;
        balancerCreated = host.wallClock();
    }

    private void stopTasks() {
        containers.forEach(this::stop);
        hasSession = false;
    }

    /** Sends SIGTERM to the task's container. One container in three ignores the signal until it is killed. */
    void stop(RaftStore.Task task) {
        if (!isStopping(task)) {
            stopSignalTimes.put(task.id(), host.wallClock());
            long duration = host.random.nextInt(3) == 0 ? killTimeout() : simulation.randomMillis(0, 3000);
            simulation.time.schedule(simulation.time.now() + duration, process, () -> {
                containers.remove(task);
                host.emitDockerEvent(Query.EventType.CONTAINER);
            });
        }
    }

    private long killTimeout() {
        return simulation.scenario.has(Scenario.Trait.SLOW_STOPS)
                ? simulation.randomMillis(KILL_TIMEOUT, 60_000)
                : KILL_TIMEOUT;
    }

    boolean isStopping(RaftStore.Task task) {
        return stopSignalTimes.containsKey(task.id());
    }

    /** Begins a restart, after which the daemon runs again when the given duration has passed. */
    void restart(long duration) {
        stopTasks();
        // Docker will try to start the standalone container before its overlay network exists, and fail.
        standaloneRunning = false;
        shuttingDown = true;
        simulation.time.schedule(simulation.time.now() + SHUTDOWN_TIME, () -> {
            shuttingDown = false;
            downForRestart = true;
            // A starting daemon starts every restart=always container, even if its owner had stopped it.
            stoppedContainerRunning = true;
            applyFaults();
        });
        simulation.time.schedule(simulation.time.now() + duration, () -> {
            downForRestart = false;
            applyFaults();
        });
    }

    /** Stops the local tasks and, if forcing succeeds, makes this node the only manager after the given duration. */
    void force(long duration, boolean succeeds, boolean byAgent) {
        boolean mayBreakNetwork = simulation.scenario.has(Scenario.Trait.DEAD_NETWORKS);
        forcing = true;
        stopTasks();
        simulation.time.schedule(simulation.time.now() + duration, process, () -> {
            forcing = false;
            host.trace(succeeds ? "was forced, and leads" : "was not forced after all");
            if (succeeds && replica != null) {
                overlayBroken = mayBreakNetwork && host.random.nextBoolean();
                gossipGeneration++;
                hasSnapshot = false;
                forced = byAgent ? Forced.BY_AGENT : Forced.BY_OPERATOR;
                host.lastActionAt = simulation.time.now();
                simulation.raft.completeForce(this);
                branch.forcedByOperator = !byAgent;
                simulation.dataChecker.onForce(this, byAgent);
            }
        });
    }

    /** Simulates {@code docker swarm leave --force}. The node's entry stays in the Swarm's node list. */
    void leave() {
        stopTasks();
        nodeId = null;
        // Docker keeps the force option with the Swarm node, which a leave discards.
        forced = Forced.NO;
        replica = null;
        stuckOutsideRaft = false;
        joinHangs = false;
        evictionDueAt = OptionalLong.empty();
        standaloneAttached = false;
    }

    /** Simulates a successful {@code docker swarm join}, which gives the daemon a new node ID. */
    void join(RaftBranch target, boolean manager, boolean drained) {
        nodeId = simulation.newId("m" + host.id + "n");
        branch = target;
        Set<String> labels = drained ? Set.of(RaftStore.Node.OPERATOR_DRAIN) : Set.of();
        target.store = target.store.with(RaftStore.Node.ready(host, manager, labels, /* version= */ 0));
        replica = manager ? target.store : null;
        target.reachableMemberSet |= Bits.of(host.id);
        startNetwork();
        syncWithLeader();
        host.trace("has joined as " + nodeId);
    }

    @Override
    public String toString() {
        return host.name;
    }
}
