package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackConfig.SwarmTracking;
import dev.holdfast.agent.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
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
 * Checks whether this Swarm node is healthy. Each check waits for the healer's next snapshot, unless that is overdue.
 *
 * <p><b>It never blocks healing.</b> Only a MASTER heals, so the effects of a lost quorum must not put all hosts into
 * FAULT. An example is a node that the last leader marked as down. So while the engine reports no leader, only Docker
 * itself can cause a fault, and earlier failures no longer count. But a lost address counts if another agent sees a
 * leader, or is MASTER and can heal. Nor does a host without a leader take the address from a MASTER that has one.
 * With {@code auto}, a host that has never been in a Swarm is healthy, with or without Docker.
 *
 * <p><b>An unknown state changes nothing.</b> Examples are an election, a starting manager, and a socket that this
 * process may not use.
 */
final class SwarmProbe implements Probe {
    /** The value of a result that is healthy, but should not preempt. */
    static final int IN_DOUBT = 1;

    private static final int RISE = 2;
    private static final int FALL = 3;

    /** While the engine is in trouble, the healer polls every 2 s. */
    private static final Duration POLL_OVERDUE = Duration.ofSeconds(3);

    private final String name;
    private final SwarmTracking tracking;
    private final Set<InetAddress> vips;
    private final LatestSwarmSnapshot polls;
    private LatestSwarmSnapshot.@Nullable Poll last;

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
    public void check(Consumer<ProbeResult> outcome) throws InterruptedException {
        LatestSwarmSnapshot.Poll seen = polls.awaitNewer(last, POLL_OVERDUE);
        if (seen.equals(last)) {
            whileWaiting(seen, tracking).ifPresent(outcome);
            return;
        }
        last = seen;
        lostAddress(seen, vips, LocalAddresses.ofThisHost())
                .or(() -> health(seen, tracking))
                .ifPresent(outcome);
    }

    /** {@return what is known to be bad while the engine owes an answer} One that restarts keeps a request waiting for ten seconds or more. */
    static Optional<ProbeResult> whileWaiting(LatestSwarmSnapshot.Poll last, SwarmTracking tracking) {
        if (last.beforeFirstSwarm() && tracking == SwarmTracking.AUTO) {
            return Optional.empty();
        }
        ConnectionFault fault = last.snapshot().fault();
        // An engine that has timed out may only be slow. Wait for it, unless another host can serve.
        if (fault == ConnectionFault.NOT_RUNNING
                || (fault == ConnectionFault.NO_ANSWER
                        && last.othersLeadOrCanHeal().getAsBoolean())) {
            return bad(last.snapshot().detail());
        }
        return Optional.empty();
    }

    /**
     * Checks whether this Swarm node is healthy.
     *
     * @return empty if unknown
     */
    static Optional<ProbeResult> health(LatestSwarmSnapshot.Poll poll, SwarmTracking tracking) {
        SwarmSnapshot seen = poll.snapshot();
        if (poll.beforeFirstSwarm() && tracking == SwarmTracking.AUTO) {
            // A reinstalled host can't serve what the others' Swarm serves.
            return poll.othersLeadOrCanHeal().getAsBoolean()
                    ? Optional.of(new ProbeResult(
                            true, IN_DOUBT, "not in the Swarm yet: it takes the address from no other MASTER"))
                    : good("counts once this host is in a Swarm");
        }
        return switch (seen.state()) {
            case STARTING, ELECTING -> Optional.empty();
            case DOCKER_DOWN -> {
                ConnectionFault fault = seen.fault();
                // A refusal or an unreadable response shows that the engine is running.
                boolean down = fault == ConnectionFault.NOT_RUNNING || fault == ConnectionFault.NO_ANSWER;
                yield down ? bad(seen.detail()) : Optional.empty();
            }
            case INACTIVE, LOCKED, BROKEN -> bad(seen.detail());
            case NO_LEADER ->
                poll.isInDoubt().getAsBoolean()
                        ? Optional.of(
                                new ProbeResult(true, IN_DOUBT, "no leader: it takes the address from no other MASTER"))
                        : good("no leader: only Docker itself counts");
            case WORKER -> good("worker");
            case HAS_LEADER -> withLeader(seen);
        };
    }

    /** A manager with a new address is out of its overlay networks. It can't heal either, so it leaves the address to a host that can. */
    static Optional<ProbeResult> lostAddress(
            LatestSwarmSnapshot.Poll poll, Set<InetAddress> vips, LocalAddresses host) {
        SwarmSnapshot seen = poll.snapshot();
        InetAddress known = AdvertiseAddress.literal(seen.nodeAddress());
        // It is a worker for some time before it joins again.
        return (seen.state() == SwarmState.NO_LEADER || seen.state() == SwarmState.WORKER)
                        && known != null
                        // A host in FAULT would never get a virtual address back.
                        && !vips.contains(known)
                        && host.replacementFor(known) != null
                        && poll.othersLeadOrCanHeal().getAsBoolean()
                ? bad("this host has lost " + seen.nodeAddress() + ", by which the Swarm knows it")
                : Optional.empty();
    }

    private static Optional<ProbeResult> withLeader(SwarmSnapshot seen) {
        Optional<SwarmNode> self = seen.self();
        if (self.isEmpty()) {
            return bad("the leader does not know this node");
        }
        SwarmNode node = self.get();
        // After a change of leader every node is "unknown" for a while. That does not mean down.
        boolean lost = node.state().equals("down") || node.state().equals("disconnected");
        if (lost) {
            return bad("node " + node.state());
        }
        if (node.availability().equals("drain")) {
            return bad("node drained");
        }
        return good("node " + node.state() + ", " + node.availability());
    }

    private static Optional<ProbeResult> good(String detail) {
        return Optional.of(ProbeResult.of(true, detail));
    }

    private static Optional<ProbeResult> bad(String detail) {
        return Optional.of(ProbeResult.of(false, detail));
    }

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
