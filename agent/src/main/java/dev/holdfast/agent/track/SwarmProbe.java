package dev.holdfast.agent.track;

import dev.holdfast.agent.config.TrackConfig.SwarmTracking;
import dev.holdfast.agent.config.TrackConfig.SwarmTracking.Condition;
import dev.holdfast.agent.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.host.LocalAddresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Checks whether this Swarm node is healthy, or whether it is the leader. Each check waits for the healer's next
 * snapshot, unless that is overdue.
 *
 * <p><b>It never blocks healing.</b> Only a MASTER heals, so the effects of a lost quorum must not put all hosts into
 * FAULT. Examples are a node that the last leader marked as down, and a port whose service can't be moved. So while the
 * engine reports no leader, only Docker itself can cause a fault, and earlier failures no longer count. But the ports and a lost address count if
 * another agent sees a leader, or is MASTER and can heal. Nor does a host without a leader take the address from a MASTER that has one.
 * With {@code auto}, a host that has never been in a Swarm is healthy, with or without Docker.
 *
 * <p><b>An unknown state changes nothing.</b> Examples are an election, a starting manager, and a socket that this
 * process may not use.
 */
final class SwarmProbe implements Probe {
    /** The value of a result that is healthy, but should not preempt. */
    static final int IN_DOUBT = 1;

    private static final int CONNECT_TIMEOUT_MILLIS = 1000;

    /** While the engine is in trouble, the healer polls every 2 s. */
    private static final Duration POLL_OVERDUE = Duration.ofSeconds(3);

    private final String name;
    private final SwarmTracking tracking;
    private final Set<InetAddress> vips;
    private final LatestSwarmSnapshot polls;
    private LatestSwarmSnapshot.@Nullable Poll last;

    /** @param name {@link SwarmTracking#HEALTH} or {@link SwarmTracking#LEADER} */
    SwarmProbe(String name, SwarmTracking tracking, Set<InetAddress> vips, LatestSwarmSnapshot polls) {
        this.vips = vips;
        this.name = name;
        this.tracking = tracking.withoutWeights();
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
        return tracking.rise();
    }

    @Override
    public int fall() {
        return tracking.fall();
    }

    @Override
    public void check(Consumer<ProbeResult> outcome) throws InterruptedException {
        LatestSwarmSnapshot.Poll seen = polls.awaitNewer(last, POLL_OVERDUE);
        if (seen.equals(last)) {
            if (name.equals(SwarmTracking.HEALTH)) {
                whileWaiting(seen, tracking, SwarmProbe::answers).ifPresent(outcome);
            }
            return;
        }
        last = seen;
        Optional<ProbeResult> reading = name.equals(SwarmTracking.LEADER)
                ? leader(seen.snapshot())
                : lostAddress(seen, tracking, vips, LocalAddresses.ofThisHost())
                        .or(() -> health(seen, tracking, SwarmProbe::answers));
        reading.ifPresent(outcome);
    }

    /** {@return what is known to be bad while the engine owes an answer} One that restarts keeps a request waiting for ten seconds or more. */
    static Optional<ProbeResult> whileWaiting(
            LatestSwarmSnapshot.Poll last, SwarmTracking tracking, IntPredicate answers) {
        if (last.beforeFirstSwarm() && tracking.fromFirstSwarm()) {
            return Optional.empty();
        }
        ConnectionFault fault = last.snapshot().fault();
        // An engine that has timed out may only be slow. Wait for it, unless another host can serve.
        if (tracking.require().contains(Condition.DOCKER)
                && (fault == ConnectionFault.NOT_RUNNING
                        || (fault == ConnectionFault.NO_ANSWER
                                && last.othersLeadOrCanHeal().getAsBoolean()))) {
            return bad(last.snapshot().detail());
        }
        return closedPortIfOthersCanServe(last, tracking, answers);
    }

    private static Optional<ProbeResult> closedPortIfOthersCanServe(
            LatestSwarmSnapshot.Poll poll, SwarmTracking tracking, IntPredicate answers) {
        return ports(tracking, answers, "")
                .filter(result ->
                        !result.success() && poll.othersLeadOrCanHeal().getAsBoolean());
    }

    /**
     * Checks whether this Swarm node is healthy.
     *
     * @param answers whether a port of this host accepts a connection; called only when needed
     * @return empty if unknown
     */
    static Optional<ProbeResult> health(LatestSwarmSnapshot.Poll poll, SwarmTracking tracking, IntPredicate answers) {
        SwarmSnapshot seen = poll.snapshot();
        if (poll.beforeFirstSwarm() && tracking.fromFirstSwarm()) {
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
                yield down && tracking.require().contains(Condition.DOCKER) ? bad(seen.detail()) : Optional.empty();
            }
            case INACTIVE, LOCKED, BROKEN ->
                tracking.require().contains(Condition.READY) ? bad(seen.detail()) : Optional.empty();
            case NO_LEADER -> withoutLeader(poll, tracking, answers);
            case WORKER ->
                tracking.require().contains(Condition.MANAGER)
                        ? bad("this node is not a manager")
                        : ports(tracking, answers, "worker");
            case HAS_LEADER -> withLeader(seen, tracking, answers);
        };
    }

    /** A manager with a new address is out of its overlay networks. It can't heal either, so it leaves the address to a host that can. */
    static Optional<ProbeResult> lostAddress(
            LatestSwarmSnapshot.Poll poll, SwarmTracking tracking, Set<InetAddress> vips, LocalAddresses host) {
        SwarmSnapshot seen = poll.snapshot();
        InetAddress known = AdvertiseAddress.literal(seen.nodeAddress());
        // It is a worker for some time before it joins again.
        return (seen.state() == SwarmState.NO_LEADER || seen.state() == SwarmState.WORKER)
                        && tracking.require().contains(Condition.READY)
                        && known != null
                        // A host in FAULT would never get a virtual address back.
                        && !vips.contains(known)
                        && host.replacementFor(known) != null
                        && poll.othersLeadOrCanHeal().getAsBoolean()
                ? bad("this host has lost " + seen.nodeAddress() + ", by which the Swarm knows it")
                : Optional.empty();
    }

    private static Optional<ProbeResult> withoutLeader(
            LatestSwarmSnapshot.Poll poll, SwarmTracking tracking, IntPredicate answers) {
        if (tracking.require().contains(Condition.MANAGER)) {
            return bad("the Swarm has no leader");
        }
        return closedPortIfOthersCanServe(poll, tracking, answers)
                .or(() -> tracking.require().contains(Condition.READY)
                                && poll.isInDoubt().getAsBoolean()
                        ? Optional.of(
                                new ProbeResult(true, IN_DOUBT, "no leader: it takes the address from no other MASTER"))
                        : good("no leader: only Docker itself counts"));
    }

    private static Optional<ProbeResult> withLeader(SwarmSnapshot seen, SwarmTracking tracking, IntPredicate answers) {
        Optional<SwarmNode> self = seen.self();
        if (self.isEmpty()) {
            return tracking.require().contains(Condition.READY)
                    ? bad("the leader does not know this node")
                    : ports(tracking, answers, "no node");
        }
        SwarmNode node = self.get();
        // After a change of leader every node is "unknown" for a while. That does not mean down.
        boolean lost = node.state().equals("down") || node.state().equals("disconnected");
        if (lost && tracking.require().contains(Condition.READY)) {
            return bad("node " + node.state());
        }
        if (node.availability().equals("drain") && tracking.require().contains(Condition.NOT_DRAINED)) {
            return bad("node drained");
        }
        return ports(tracking, answers, "node " + node.state() + ", " + node.availability());
    }

    private static Optional<ProbeResult> ports(SwarmTracking tracking, IntPredicate answers, String detail) {
        for (int port : tracking.ports()) {
            if (!answers.test(port)) {
                return bad("tcp:" + port + " does not answer");
            }
        }
        return good(detail);
    }

    /** Whether this host leads the Swarm; empty if unknown. */
    static Optional<ProbeResult> leader(SwarmSnapshot seen) {
        return switch (seen.state()) {
            // The last leader keeps its weight until there is a new leader.
            case STARTING, ELECTING, NO_LEADER -> Optional.empty();
            case DOCKER_DOWN, INACTIVE, LOCKED, WORKER, BROKEN, HAS_LEADER ->
                seen.state() == SwarmState.HAS_LEADER && seen.leader().isEmpty()
                        ? Optional.empty()
                        : Optional.of(ProbeResult.of(
                                seen.selfIsLeader(),
                                seen.selfIsLeader() ? "leads the Swarm" : "does not lead the Swarm"));
        };
    }

    private static Optional<ProbeResult> good(String detail) {
        return Optional.of(ProbeResult.of(true, detail));
    }

    private static Optional<ProbeResult> bad(String detail) {
        return Optional.of(ProbeResult.of(false, detail));
    }

    /**
     * Connects to 127.0.0.1, where the routing mesh answers. On ::1, Docker may accept only because it reserves the
     * port.
     */
    private static boolean answers(int port) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), port), CONNECT_TIMEOUT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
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
