package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.api.ApiReply;
import dev.holdfast.swarm.api.EngineReplies;
import dev.holdfast.swarm.api.EngineReplies.EngineInfo;
import dev.holdfast.swarm.api.SwarmClassifier;
import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.ClusterFacts;
import dev.holdfast.swarm.cluster.ConnectionFault;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.KnownManagers;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.RaftMembership;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.peer.AgentReport;
import dev.holdfast.swarm.peer.StateVersion;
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
    private static final Duration LATEST_ADDRESS = Duration.ofMinutes(30);

    /** Two agents may notice one event this far apart. */
    private static final Duration SAME_LOSS = SwarmSnapshot.MAX_AGE.multipliedBy(2);

    private final HealDependencies ports;
    private final HealClock clock;
    private final StateFolder store;
    private final EngineHistory past;
    private final StateVersionTracker versions;
    private final HealListener listener;
    private final long startedNanos;
    private final Duration uptimeAtStart;

    private volatile SwarmHealer.@Nullable Poll latest;
    private @Nullable SwarmSnapshot snapshot;
    private Instant polledAt = Instant.EPOCH;
    private long stateSince;
    private Instant stateSinceWall = Instant.EPOCH;
    private KnownManagers known = KnownManagers.NONE;
    private boolean knownIsSaved = true;
    private boolean leaderSeen;
    private boolean ledLast;
    private long leaderlessSince;
    private long waitingSince;
    private @Nullable Long pendingSince;
    private boolean wasStopped;

    EngineWatcher(HealDependencies ports, StateFolder store, StateVersionTracker versions, HealListener listener) {
        this.ports = ports;
        this.clock = ports.clock();
        this.store = store;
        this.past = new EngineHistory(store);
        this.versions = versions;
        this.startedNanos = clock.nanos();
        this.leaderlessSince = startedNanos;
        this.waitingSince = startedNanos;
        this.uptimeAtStart = ports.uptime().sinceBoot();
        this.listener = listener;
    }

    /** Reads who the managers were before this run. */
    void load() {
        try {
            known = KnownManagers.read(store, KnownManagers.FILE);
        } catch (IOException e) {
            LOG.warn("Swarm: cannot read the known managers: {}", e.toString());
        }
    }

    SwarmSnapshot poll() {
        long started = clock.nanos();
        EngineReplies observation = ports.gateway().observe();
        if (Thread.currentThread().isInterrupted()) {
            throw new CancellationException("the agent stopped during a poll");
        }
        SwarmSnapshot seen = SwarmClassifier.classify(observation, clock.nanos());
        SwarmSnapshot before = snapshot;
        boolean changed = before == null || before.state() != seen.state() || before.fault() != seen.fault();
        Instant wall = clock.now();
        // A gap in polling is a break too: a leader may have come and gone meanwhile. The monotonic clock stops while a
        // host is suspended.
        boolean isBreak = before == null
                || changed
                || before.isStale(seen.observedNanos())
                || Duration.between(polledAt, wall).compareTo(SwarmSnapshot.MAX_AGE) > 0
                || !seen.nodeId().equals(before.nodeId());
        if (isBreak) {
            breakHere(seen.observedNanos());
        }
        polledAt = wall;
        snapshot = seen;
        past.note(seen, ports.gateway().dataFolder());
        SwarmHealer.Poll poll = new SwarmHealer.Poll(seen, stateSince, past.ever());
        latest = poll;
        HealRecorder.runSafely(() -> listener.polled(poll));
        versions.polled(seen, started, ports.peers());
        watchBoot(observation, seen);
        if (seen.state() == SwarmState.HAS_LEADER) {
            leaderSeen = true;
            ledLast = seen.selfIsLeader();
            leaderlessSince = seen.observedNanos();
            waitingSince = leaderlessSince;
            remember(seen);
        }
        if (changed) {
            LOG.info("Swarm: {} ({})", seen.state(), seen.detail());
            HealRecorder.runSafely(() -> listener.stateChanged(seen));
        }
        return seen;
    }

    /** Polls; {@return whether this node leads the Swarm} */
    boolean isLeaderNow() {
        return poll().selfIsLeader();
    }

    /**
     * The engine says {@code pending} after a start without a quorum, until it has seen a leader. A time-out keeps the
     * timer; a stopped engine resets it.
     */
    private void watchBoot(EngineReplies observation, SwarmSnapshot seen) {

        if (observation.info() instanceof ApiReply.Ok<EngineInfo>(EngineInfo info)) {
            // A node that restarts itself meanwhile says "error" from then on.
            boolean starting = info.localNodeState().equalsIgnoreCase("pending")
                    || (info.localNodeState().equalsIgnoreCase("error") && (wasStopped || pendingSince != null));
            wasStopped = false;
            if (seen.state() == SwarmState.HAS_LEADER || !starting) {
                pendingSince = null;
            } else if (pendingSince == null || isWithoutAddress(info)) {
                pendingSince = seen.observedNanos();
            }
        } else if (seen.fault() == ConnectionFault.NOT_RUNNING) {
            pendingSince = null;
            wasStopped = true;
        }
    }

    /** After a power cut the router may boot last. Until it gives this host an address, the others have none either. */
    private boolean isWithoutAddress(EngineInfo info) {
        InetAddress own = AdvertiseAddress.literal(info.nodeAddress());
        return own != null
                && !own.isAnyLocalAddress()
                && clock.nanos() - startedNanos < LATEST_ADDRESS.toNanos()
                && !ports.addresses().current().contains(own);
    }

    /**
     * Until when the other managers may still be booting too: {@code grace} after this host's boot, if this agent began
     * within that time; and {@code grace} after the first poll of an engine that has started without a quorum.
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
    void breakHere(long nanos) {
        stateSince = nanos;
        stateSinceWall = clock.now();
    }

    /** Restarts the hold and the patience, but not the time that the status shows. Until now, the others could not come back. */
    void reconnected() {
        stateSince = clock.nanos();
        waitingSince = stateSince;
    }

    /** The engine is not watched any more. */
    void forget() {
        snapshot = null;
    }

    private void remember(SwarmSnapshot seen) {
        KnownManagers current = new KnownManagers(seen.nodeId(), seen.cluster(), seen.managers());
        if (current.managers().isEmpty() || (knownIsSaved && current.sameAs(known))) {
            return;
        }
        known = current;
        knownIsSaved = store.keep(KnownManagers.FILE, current.content(clock.now()));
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

    /** {@return when a leader was last seen, or the start of this run} Whatever came between: elections, an engine that hung. */
    long leaderlessSince() {
        return leaderlessSince;
    }

    /** {@return the same, or when this host was last cut off, if that is later} */
    long waitingSince() {
        return waitingSince;
    }

    /** {@return whether the copy of a stopped engine only seems newer, because its agent polled later or this one has restarted} */
    boolean mayHaveCopyOf(AgentReport stopped) {
        Duration alone = Duration.ofNanos(clock.nanos() - leaderlessSince).minusMillis(stopped.stateMillis());
        // A node's version is the index of the entry before the one that changed it. A leader's log may end with
        // entries that nobody else has.
        return (leaderSeen && alone.compareTo(SAME_LOSS) <= 0)
                || (!ledLast && ports.gateway().lastIndex() > stopped.lineage().index());
    }

    /** {@return where the engine keeps its data, also while it is down} */
    String dataFolder() {
        return past.dataFolder();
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

    /** {@return the port for data between nodes, 0 if it is the usual one} */
    int dataPathPort() {
        ClusterFacts cluster = cluster();
        return cluster == null ? 0 : cluster.dataPathPort();
    }

    /** {@return the data port that the last leader reported} */
    int dataPathPortBefore() {
        return known.cluster() == null ? 0 : known.cluster().dataPathPort();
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
    KnownManagers managersBefore(SwarmSnapshot seen) {
        return known.managersFor(seen.nodeId()).size() > 1
                ? known
                : new KnownManagers(seen.nodeId(), seen.cluster(), seen.managers());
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
        boolean speechless = snapshot.state() == SwarmState.BROKEN || snapshot.state() == SwarmState.DOCKER_DOWN;
        return snapshot.nodeId().isEmpty() && speechless ? known.nodeId() : snapshot.nodeId();
    }

    /** {@return the managers for display: those of the leader, or of the last one, or the engine's own} */
    List<Manager> managers() {
        if (snapshot == null) {
            return List.of();
        }
        List<Manager> before = known.managersFor(nodeId());
        return snapshot.state() == SwarmState.HAS_LEADER || before.isEmpty() ? snapshot.managers() : before;
    }
}
