package dev.holdfast.agent.failover.track;

import dev.holdfast.config.TrackConfig.SwarmTracking;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.host.LocalAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether the local Swarm node is healthy enough to own a VIP. It does not poll Docker itself, but evaluates the
 * snapshots taken by the reconciler, the control loop of self-healing. A check has one of four outcomes:
 *
 * <ul>
 *   <li>Healthy.
 *   <li>Healthy without preemption: the host takes the VIP if there is no MASTER, but never from a MASTER.
 *   <li>Unhealthy, which puts the VRRP instance into FAULT after {@link #FALL} such results in a row.
 *   <li>No result, so the tracker keeps its state. Examples are a leader election, a starting manager, and a Docker
 *       socket that this process may not open.
 * </ul>
 *
 * <p>Only a VRRP MASTER recovers the Swarm. If a lost quorum put every host into FAULT, no host would recover it. A
 * node without a leader therefore counts as healthy as long as its Docker daemon responds. The exception is a host that
 * has lost its Swarm address while another host can take over; see {@link #checkLostAddress}.
 */
final class SwarmProbe implements Probe {
    private static final int RISE = 2;
    private static final int FALL = 3;

    /** The reconciler polls a failing Docker daemon every 2 s, so a longer gap means that a request is hanging. */
    private static final Duration POLL_OVERDUE = Duration.ofSeconds(3);

    private final String name;
    private final SwarmTracking tracking;
    private final Set<InetAddress> vips;
    private final LatestSwarmSnapshot polls;

    /** The poll that was evaluated last. Only the tracker's thread uses this field. */
    private LatestSwarmSnapshot.@Nullable Poll lastPoll;

    SwarmProbe(String name, SwarmTracking tracking, Set<InetAddress> vips, LatestSwarmSnapshot polls) {
        this.vips = vips;
        this.name = name;
        this.tracking = tracking;
        this.polls = polls;
    }

    @Override
    public String name() {
        return name;
    }

    @Override
    public TrackerKind kind() {
        return TrackerKind.SWARM;
    }

    @Override
    public Duration interval() {
        // No pause is needed, because each check waits for the next poll.
        return Duration.ZERO;
    }

    @Override
    public int rise() {
        return RISE;
    }

    @Override
    public int fall() {
        return FALL;
    }

    @Override
    public void check(Consumer<ProbeResult> onResult) throws InterruptedException {
        LatestSwarmSnapshot.Poll poll = polls.awaitNewer(Optional.ofNullable(lastPoll), POLL_OVERDUE);
        boolean nextPollIsOverdue = poll.equals(lastPoll);
        if (nextPollIsOverdue) {
            checkOverduePoll(poll, tracking).ifPresent(onResult);
            return;
        }
        lastPoll = poll;
        checkLostAddress(poll, vips, LocalAddresses.ofThisHost())
                .or(() -> checkHealth(poll, tracking))
                .ifPresent(onResult);
    }

    /**
     * Repeats the last failure while the next poll is overdue. When Docker restarts, one poll fails and the next one
     * blocks for ten seconds or more, because Docker opens its socket early but only serves the API after it has
     * restored its containers (Moby's {@code Daemon.restore}). Without the repetition, the tracker would not reach
     * {@link #FALL} failures in that time, and the failover would be delayed.
     */
    static Optional<ProbeResult> checkOverduePoll(LatestSwarmSnapshot.Poll lastPoll, SwarmTracking tracking) {
        if (lastPoll.beforeFirstSwarm() && tracking == SwarmTracking.AUTO) {
            return Optional.empty();
        }
        SwarmSnapshot snapshot = lastPoll.snapshot();
        // A daemon that has timed out may only be slow, so that is a failure only if another host can take over.
        if (snapshot.hasFault(ConnectionFault.NOT_RUNNING)
                || (snapshot.hasFault(ConnectionFault.NO_ANSWER)
                        && lastPoll.othersLeadOrCanHeal().getAsBoolean())) {
            return unhealthy(lastPoll.snapshot().detail());
        }
        return Optional.empty();
    }

    /**
     * Evaluates a snapshot. With tracking set to {@code auto}, a host that has never been in a Swarm is healthy.
     *
     * @return the result, or empty if the snapshot is inconclusive
     */
    static Optional<ProbeResult> checkHealth(LatestSwarmSnapshot.Poll poll, SwarmTracking tracking) {
        SwarmSnapshot snapshot = poll.snapshot();
        if (poll.beforeFirstSwarm() && tracking == SwarmTracking.AUTO) {
            if (poll.othersLeadOrCanHeal().getAsBoolean()) {
                // The other hosts have a Swarm, whose services this new or reinstalled host cannot serve yet.
                return healthyWithoutPreemption("not in the Swarm yet, so this host does not preempt another MASTER");
            }
            // The host may be used for VRRP alone, so Docker is ignored until it first joins a Swarm.
            return healthy("ignored until this host joins a Swarm");
        }
        if (poll.inDifferentSwarm()) {
            return unhealthy("this host is in a different Swarm");
        }
        return switch (snapshot.state()) {
            case STARTING, ELECTING -> Optional.empty();
            case DOCKER_DOWN -> {
                // A permission error or an unreadable response shows that the daemon is running.
                boolean down =
                        snapshot.hasFault(ConnectionFault.NOT_RUNNING) || snapshot.hasFault(ConnectionFault.NO_ANSWER);
                yield down ? unhealthy(snapshot.detail()) : Optional.empty();
            }
            case INACTIVE, LOCKED, BROKEN -> unhealthy(snapshot.detail());
            case NO_LEADER -> checkWithoutLeader(poll);
            case WORKER -> healthy("worker");
            case HAS_LEADER -> checkNodeState(snapshot);
        };
    }

    /**
     * Fails if this host no longer has the IP address under which it joined the Swarm, and another host can take over.
     * Such a node is cut off from its overlay networks and cannot recover the Swarm.
     */
    static Optional<ProbeResult> checkLostAddress(
            LatestSwarmSnapshot.Poll poll, Set<InetAddress> vips, LocalAddresses host) {
        SwarmSnapshot snapshot = poll.snapshot();
        Optional<InetAddress> nodeAddress = snapshot.nodeIp();
        // A manager whose address has changed is a worker for some time before it rejoins.
        boolean affectedState = snapshot.state() == SwarmState.NO_LEADER || snapshot.state() == SwarmState.WORKER;
        // Skip a node whose Swarm address is a VIP. It lacks that address whenever it is not MASTER, and in FAULT it
        // would never get the address back.
        if (!affectedState || nodeAddress.isEmpty() || vips.contains(nodeAddress.get())) {
            return Optional.empty();
        }
        boolean addressChanged =
                host.replacementFor(nodeAddress.get(), Set.of()).isPresent();
        if (addressChanged && poll.othersLeadOrCanHeal().getAsBoolean()) {
            return unhealthy(
                    "this host no longer has " + snapshot.nodeAddress().orElseThrow() + ", its address in the Swarm");
        }
        return Optional.empty();
    }

    private static Optional<ProbeResult> checkWithoutLeader(LatestSwarmSnapshot.Poll poll) {
        // For example, the MASTER has recovered the Swarm, and this host cannot serve until it has rejoined.
        if (poll.shouldNotPreempt().getAsBoolean()) {
            return healthyWithoutPreemption("no leader, so this host does not preempt another MASTER");
        }
        // Only a leader knows whether this node is down or drained, so a responding Docker daemon is enough.
        return healthy("no leader, so only the Docker daemon is checked");
    }

    private static Optional<ProbeResult> checkNodeState(SwarmSnapshot snapshot) {
        Optional<SwarmNode> self = snapshot.self();
        if (self.isEmpty()) {
            return unhealthy("this node is not in the leader's node list");
        }
        SwarmNode node = self.get();
        // A new leader marks live nodes Unknown until they register again (SwarmKit's Dispatcher.markNodesUnknown), so
        // that state does not count as a failure.
        boolean lost = node.state() == NodeState.DOWN || node.state() == NodeState.DISCONNECTED;
        if (lost) {
            return unhealthy("node " + node.state().label());
        }
        if (node.availability() == Availability.DRAIN) {
            return unhealthy("node drained");
        }
        return healthy(
                "node " + node.state().label() + ", " + node.availability().label());
    }

    private static Optional<ProbeResult> healthy(String detail) {
        return Optional.of(ProbeResult.of(true, detail));
    }

    private static Optional<ProbeResult> healthyWithoutPreemption(String detail) {
        return Optional.of(new ProbeResult(true, /* forbidsPreemption= */ true, detail, detail));
    }

    private static Optional<ProbeResult> unhealthy(String detail) {
        return Optional.of(ProbeResult.of(false, detail));
    }

    /** Compares the settings only, so that a reload keeps an unchanged probe running. */
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SwarmProbe probe
                && name.equals(probe.name)
                && tracking.equals(probe.tracking)
                && vips.equals(probe.vips);
    }

    @Override
    public int hashCode() {
        return Objects.hash(name, tracking, vips);
    }
}
