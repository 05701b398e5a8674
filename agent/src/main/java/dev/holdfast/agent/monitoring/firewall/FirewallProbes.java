package dev.holdfast.agent.monitoring.firewall;

import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import dev.holdfast.vrrp.engine.status.EngineException;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/**
 * Detects firewalls between hosts, by exchanging test packets with the other agents. {@code holdfast doctor} tests all
 * kinds of traffic, and the agent periodically tests the overlay network traffic.
 *
 * <p>A {@link FirewallMeasurement} sends a {@link PeerRequest.Probe} to the other agent each round. In round 0 the
 * responding agent opens its listening sockets. In every round it sends the requested test packets and replies with the
 * list of packets that it has received. No socket stays open between measurements.
 */
public final class FirewallProbes {

    private static final int MAX_SESSIONS = 32;
    private static final Duration SESSION_LIFETIME = Duration.ofSeconds(10);

    /** The reply to a request for an address that this host does not have. */
    static final PeerReply OTHER_HOST = new PeerReply.Refused("other-host", Optional.empty());

    private final Supplier<HoldfastConfig> config;
    private final Supplier<Optional<SwarmSnapshot>> swarm;
    private final Supplier<Optional<Integer>> overlayPort;

    /**
     * The sessions that other agents have opened. Each is kept for its full lifetime, so {@link #MAX_SESSIONS} also
     * acts as a rate limit.
     */
    private final Map<SessionKey, ProbeSession> sessions = new HashMap<>();

    /**
     * Identifies a measurement by its initiator's address and its random ID, which is unrelated to the cluster token.
     */
    private record SessionKey(InetAddress client, int token) {}

    /** Creates an idle instance. The suppliers are read at the start of each measurement. */
    public FirewallProbes(
            Supplier<HoldfastConfig> config,
            Supplier<Optional<SwarmSnapshot>> swarm,
            Supplier<Optional<Integer>> overlayPort) {
        this.overlayPort = overlayPort;
        this.config = config;
        this.swarm = swarm;
    }

    /** Tests both directions between this host and every other host of the cluster. Blocks for a few seconds. */
    public Report measure(ClusterReport cluster, Peers peers) {
        return new FirewallMeasurement(plan(), peers).run(cluster);
    }

    /**
     * Tests overlay network traffic in both directions with one agent, at its Swarm address. Blocks for a few seconds.
     */
    public OverlayOutcome measureOverlay(String agent, String address, Peers peers) {
        try {
            return new FirewallMeasurement(plan(), peers).runOverlay(agent, address);
        } catch (EngineException e) {
            return OverlayOutcome.UNTESTED;
        }
    }

    /** Handles one round of another agent's measurement. */
    public synchronized PeerReply answer(PeerRequest.Probe request) {
        Optional<InetAddress> from = AdvertiseAddress.parseLiteral(request.from());
        Optional<InetAddress> to = AdvertiseAddress.parseLiteral(request.to());
        if (from.isEmpty() || to.isEmpty()) {
            return refused("bad-request");
        }
        return answer(request, from.get(), to.get());
    }

    private synchronized PeerReply answer(PeerRequest.Probe request, InetAddress from, InetAddress to) {
        SessionKey key = new SessionKey(from, request.token());
        try {
            ProbeSession session = sessions.get(key);
            if (session == null) {
                if (request.round() != 0) {
                    // Only round 0 opens a session, so this measurement's session has expired.
                    return refused("too-late");
                }
                if (sessions.size() >= MAX_SESSIONS) {
                    return refused("too-many-measurements");
                }
                FirewallProbePlan plan = plan();
                if (!plan.isOwnAddress(FirewallProbePlan.toIpAddress(to))) {
                    return OTHER_HOST;
                }
                int ifindex = plan.ifindexOfPeer(FirewallProbePlan.toIpAddress(from));
                InetAddress client = FirewallProbePlan.toScopedAddress(FirewallProbePlan.toIpAddress(from), ifindex);
                if (!plan.isAllowedTarget(client)) {
                    return refused("unknown-host");
                }
                session = openSession(key, plan.packets(to, client), request.wanted());
            }
            session.send(request.wanted()::contains);
            return session.report();
        } catch (IOException | EngineException | SystemCallException e) {
            return refused("no-socket");
        }
    }

    private ProbeSession openSession(
            SessionKey key, Map<RequiredTraffic, ProbePacket> packets, List<String> requestedIds) {
        packets.keySet().removeIf(traffic -> !requestedIds.contains(traffic.id()));
        ProbeSession session = new ProbeSession(key.token(), packets);
        sessions.put(key, session);
        CompletableFuture.delayedExecutor(
                        SESSION_LIFETIME.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
                .execute(() -> closeSession(key));
        return session;
    }

    private static PeerReply refused(String reason) {
        return new PeerReply.Refused(reason, Optional.empty());
    }

    private synchronized void closeSession(SessionKey key) {
        Objects.requireNonNull(sessions.remove(key)).close();
    }

    private FirewallProbePlan plan() {
        return new FirewallProbePlan(config.get(), swarm.get(), overlayPort.get(), NetworkScan.interfaces());
    }

    /**
     * The result of a measurement.
     *
     * @param lost the test packets that did not arrive
     * @param unmeasured descriptions of the traffic that could not be tested, each with its reason
     */
    public record Report(List<LostPacket> lost, List<String> unmeasured) {}

    /**
     * A packet that did not arrive.
     *
     * @param from the sender's host name
     * @param to the receiver's host name
     * @param address the other host's address
     * @param inbound whether this host was the receiver
     * @param droppedBySender whether the sender's own firewall dropped it
     */
    public record LostPacket(
            RequiredTraffic traffic,
            String from,
            String to,
            String address,
            boolean inbound,
            boolean droppedBySender) {}
}
