package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.EngineReplies;
import dev.holdfast.swarm.core.cluster.EngineReplies.EngineInfo;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.RaftMembership;
import dev.holdfast.swarm.core.cluster.SwarmClassifier;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Polls the engine and remembers its state, the managers and whether it has just started. Healer thread only, except
 * {@link #latest()}.
 */
final class EngineWatcher {
    /** After this time a slow router no longer explains a missing address. */
    private static final Duration MAX_ADDRESS_WAIT = Duration.ofMinutes(30);

    /** Two agents may notice the same loss of the leader this far apart. */
    private static final Duration SAME_LOSS_TOLERANCE = SwarmSnapshot.MAX_AGE.multipliedBy(2);

    private final HealDependencies dependencies;
    private final HealClock clock;
    private final StateFolder store;
    private final EngineHistory history;
    private final StateVersionTracker versions;
    private final HealListener listener;
    private final long startedNanos;
    private final Duration uptimeAtStart;

    private volatile SwarmHealer.@Nullable Poll latest;
    private @Nullable SwarmSnapshot snapshot;
    private Instant polledAt = Instant.EPOCH;
    private long stateSince;
    private Instant stateSinceWall = Instant.EPOCH;
    private volatile KnownManagers known = KnownManagers.NONE;
    private boolean knownIsSaved = true;
    private boolean leaderSeen;
    private boolean wasLastLeader;
    private String lastLeaderId = "";
    private long leaderlessSince;
    private long waitingSince;
    private @Nullable Long pendingSince;
    private boolean wasStopped;

    EngineWatcher(
            HealDependencies dependencies, StateFolder store, StateVersionTracker versions, HealListener listener) {
        this.dependencies = dependencies;
        this.clock = dependencies.clock();
        this.store = store;
        this.history = new EngineHistory(store);
        this.versions = versions;
        this.startedNanos = clock.nanos();
        this.leaderlessSince = startedNanos;
        this.waitingSince = startedNanos;
        this.uptimeAtStart = dependencies.uptime().sinceBoot();
        this.listener = listener;
    }

    /** Loads the managers that an earlier run saved. */
    void load() {
        try {
            known = KnownManagers.read(store, KnownManagers.FILE);
        } catch (IOException e) {
            LOG.warn("Swarm: cannot read the known managers: {}", e.toString());
        }
    }

    SwarmSnapshot poll() {
        long started = clock.nanos();
        EngineReplies observation = dependencies.gateway().observe();
        if (Thread.currentThread().isInterrupted()) {
            throw new CancellationException("the agent stopped during a poll");
        }
        SwarmSnapshot current = SwarmClassifier.classify(observation, clock.nanos());
        SwarmSnapshot before = snapshot;
        boolean changed = before == null || before.state() != current.state() || before.fault() != current.fault();
        Instant wall = clock.now();
        // A gap in polling also restarts the timer: a leader may have come and gone. The monotonic clock stops during a
        // suspend.
        boolean restartsTimer = before == null
                || changed
                || before.isStale(current.observedNanos())
                || Duration.between(polledAt, wall).compareTo(SwarmSnapshot.MAX_AGE) > 0
                || !current.nodeId().equals(before.nodeId());
        if (!changed
                && before != null
                && before.isStale(current.observedNanos())
                && current.state() == SwarmState.NO_LEADER) {
            LOG.warn(
                    "Swarm: the hold time starts again, because the engine or this host was too slow between two polls");
        }
        if (restartsTimer && !changed && current.state() == SwarmState.DOCKER_DOWN) {
            // Each time-out of a hanging engine is a gap. The time shown in the status stays.
            stateSince = current.observedNanos();
        } else if (restartsTimer) {
            restartStateTimer(current.observedNanos());
        }
        polledAt = wall;
        snapshot = current;
        history.update(current, dependencies.gateway().dataFolder());
        SwarmHealer.Poll poll = new SwarmHealer.Poll(current, stateSince, history.everInSwarm());
        latest = poll;
        HealRecorder.runSafely(() -> listener.polled(poll));
        if (changed && current.selfIsLeader() && current.managers().size() == 1) {
            // It may have been restored from a backup. Managers that join it get the true, lower index.
            versions.limitIndex(dependencies.gateway().lastIndex());
        }
        versions.polled(current, started, dependencies.peers());
        watchBoot(observation, current);
        if (current.state() == SwarmState.HAS_LEADER) {
            leaderSeen = true;
            wasLastLeader = current.selfIsLeader();
            lastLeaderId = current.leader().map(Manager::id).orElse("");
            leaderlessSince = current.observedNanos();
            waitingSince = leaderlessSince;
            remember(current);
        }
        if (changed) {
            LOG.info("Swarm: {} ({})", current.state(), current.detail());
            HealRecorder.runSafely(() -> listener.stateChanged(current));
        }
        return current;
    }

    /** Polls; {@return whether this node leads the Swarm} */
    boolean isLeaderNow() {
        return poll().selfIsLeader();
    }

    /** Another manager may join right after a force. A second force would remove it, and a restart would cost the quorum. */
    boolean leadsAloneNow() {
        return isLeaderNow() && managers().size() <= 1;
    }

    /**
     * The engine says {@code pending} after a start without a quorum, until it has seen a leader. A time-out keeps the
     * timer; a stopped engine resets it.
     */
    private void watchBoot(EngineReplies observation, SwarmSnapshot current) {
        if (observation.info() instanceof ApiReply.Ok<EngineInfo>(EngineInfo info)) {
            // If the node restarts itself while it is pending, the engine reports "error" from then on.
            boolean starting = info.localNodeState().equalsIgnoreCase("pending")
                    || (info.localNodeState().equalsIgnoreCase("error") && (wasStopped || pendingSince != null));
            wasStopped = false;
            if (current.state() == SwarmState.HAS_LEADER || !starting) {
                pendingSince = null;
            } else if (pendingSince == null || isWithoutAddress(info)) {
                pendingSince = current.observedNanos();
            }
        } else if (current.fault() == ConnectionFault.NOT_RUNNING) {
            pendingSince = null;
            wasStopped = true;
        }
    }

    /** After a power cut the router may boot last. Until it gives this host an address, the others have none either. */
    private boolean isWithoutAddress(EngineInfo info) {
        InetAddress own = AdvertiseAddress.literal(info.nodeAddress());
        return own != null
                && !own.isAnyLocalAddress()
                && clock.nanos() - startedNanos < MAX_ADDRESS_WAIT.toNanos()
                && !dependencies.addresses().current().contains(own);
    }

    /**
     * The end of the boot grace, during which the other managers may still be booting. It is the later of: {@code grace} after this host's boot,
     * unless a leader was seen since; and {@code grace} after the first poll of an engine that started without a quorum.
     *
     * @return null if there is no sign of a recent start
     */
    @Nullable
    Long graceUntil(Duration grace) {
        if (grace.isZero()) {
            return null;
        }
        Long sincePending = pendingSince == null ? null : pendingSince + grace.toNanos();
        if (leaderSeen || uptimeAtStart.compareTo(grace) >= 0) {
            return sincePending;
        }
        long sinceBoot = startedNanos + grace.minus(uptimeAtStart).toNanos();
        return sincePending != null && sincePending - sinceBoot > 0 ? sincePending : sinceBoot;
    }

    /** Restarts the timer of the current state. */
    void restartStateTimer(long nanos) {
        stateSince = nanos;
        stateSinceWall = clock.now();
    }

    /** Restarts the hold and patience timers when there may be a leader elsewhere. The time shown in the status stays. */
    void restartWaiting() {
        stateSince = clock.nanos();
        waitingSince = stateSince;
    }

    /** Another agent sees a leader. It may stop at any moment while that leader lives on. But at first it may only be late to notice the loss. */
    void leaderSeenElsewhere() {
        if (clock.nanos() - leaderlessSince > SAME_LOSS_TOLERANCE.toNanos()) {
            restartWaiting();
        }
    }

    /** Drops the snapshot when the engine is no longer watched. */
    void forget() {
        snapshot = null;
    }

    private void remember(SwarmSnapshot current) {
        KnownManagers reported = new KnownManagers(current.nodeId(), current.cluster(), current.managers());
        if (reported.managers().isEmpty() || (knownIsSaved && reported.sameAs(known))) {
            return;
        }
        known = reported;
        knownIsSaved = store.trySave(KnownManagers.FILE, reported.content(clock.now()));
    }

    @Nullable
    SwarmSnapshot snapshot() {
        return snapshot;
    }

    /** {@return the state at the latest poll; null if there is no {@link #snapshot}} */
    @Nullable
    SwarmState state() {
        return snapshot == null ? null : snapshot.state();
    }

    /** {@return the latest poll; may be called from any thread} */
    SwarmHealer.@Nullable Poll latest() {
        return latest;
    }

    /** {@return when a leader was last seen, or the start of this run} Elections and engine hangs do not reset it. */
    long leaderlessSince() {
        return leaderlessSince;
    }

    /** {@return the leader that this run saw last; empty if none} */
    String lastLeaderId() {
        return lastLeaderId;
    }

    /** {@return {@link #leaderlessSince}, or the last {@link #restartWaiting} if that is later} */
    long waitingSince() {
        return waitingSince;
    }

    /** {@return whether a stopped engine's state may only seem newer, because its agent polled later or this agent has restarted} */
    boolean mayBeAsNewAs(AgentReport stopped) {
        Duration leaderlessBeforeStop =
                Duration.ofNanos(clock.nanos() - leaderlessSince).minusMillis(stopped.stateMillis());
        // A node's version is the index of the entry before the one that changed it. A leader's log may end with
        // entries that nobody else has.
        return (leaderSeen && leaderlessBeforeStop.compareTo(SAME_LOSS_TOLERANCE) <= 0)
                || (!wasLastLeader
                        && dependencies.gateway().lastIndex()
                                > stopped.lineage().index());
    }

    /** {@return where the engine keeps its data, also while it is down} */
    String dataFolder() {
        return history.dataFolder();
    }

    long stateSince() {
        return stateSince;
    }

    Instant stateSinceWall() {
        return stateSinceWall;
    }

    RaftMembership membership() {
        if (snapshot == null || snapshot.nodeId().isEmpty()) {
            return RaftMembership.UNKNOWN;
        }
        return RaftMembership.of(snapshot.nodeId(), known.managersFor(snapshot.nodeId()), snapshot.managers());
    }

    @Nullable
    ClusterFacts cluster() {
        if (snapshot != null && snapshot.cluster() != null) {
            return snapshot.cluster();
        }
        return snapshot != null && known.nodeId().equals(snapshot.nodeId()) ? known.cluster() : null;
    }

    /** {@return the settings that the last leader reported, also while the engine names no node} */
    @Nullable
    ClusterFacts lastCluster() {
        return known.cluster();
    }

    /** {@return whether an agent's node belongs to this node's cluster} */
    boolean isSameCluster(AgentReport report) {
        ClusterFacts cluster = cluster();
        String own = cluster == null ? versions.clusterId() : cluster.id();
        return (!own.isEmpty() && own.equals(report.clusterId()))
                || membership().others().stream()
                        .anyMatch(manager -> manager.id().equals(report.nodeId()));
    }

    /** {@return the managers as last listed by a leader of this node's swarm, or as the engine lists them} */
    KnownManagers managersBefore(SwarmSnapshot current) {
        return known.managersFor(current.nodeId()).size() > 1
                ? known
                : new KnownManagers(current.nodeId(), current.cluster(), current.managers());
    }

    /** {@return the node's raft port, or the default if unknown} */
    int raftPort(String nodeId) {
        List<Manager> listed = snapshot == null ? List.of() : snapshot.managers();
        return Stream.concat(known.managersFor(nodeId).stream(), listed.stream())
                .filter(m -> m.id().equals(nodeId))
                .map(Manager::endpoint)
                .filter(Objects::nonNull)
                .map(Endpoint::port)
                .findFirst()
                .orElse(Endpoint.SWARM_PORT);
    }

    /** {@return how new this node's copy of the cluster was when there was a leader} */
    StateVersion stateVersion() {
        return versions.stateVersion();
    }

    /** {@return this node's id; the last known one if the engine is down or broken} */
    String nodeId() {
        if (snapshot == null) {
            return "";
        }
        return snapshot.nodeId().isEmpty() && SwarmState.isOutOfOrder(snapshot.state())
                ? known.nodeId()
                : snapshot.nodeId();
    }

    /** {@return the managers for display: the current leader's list, else the last leader's, else the engine's own} */
    List<Manager> managers() {
        if (snapshot == null) {
            return List.of();
        }
        List<Manager> before = known.managersFor(nodeId());
        return snapshot.state() == SwarmState.HAS_LEADER || before.isEmpty() ? snapshot.managers() : before;
    }
}
