package dev.holdfast.agent.monitoring.firewall;

import dev.holdfast.agent.monitoring.status.ClusterReport;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.Probed;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.vrrp.engine.advert.NetworkScan;
import dev.holdfast.vrrp.engine.ffi.Errno;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.raw.ProbePacket;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.net.IpFamily;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Detects firewalls between hosts for {@code holdfast doctor}, by exchanging test packets with the other agents.
 *
 * <p>The measuring agent sends a {@link PeerRequest.Probe} over the peer channel in each round. In round 0 the
 * responding agent opens its listening sockets. In every round it sends the requested test packets and replies
 * with the list of packets that it has received. No socket stays open between measurements.
 */
public final class FirewallProbes {
    /** The number of times that a packet is sent before it counts as lost. */
    static final int MAX_ATTEMPTS = 3;

    static final int MAX_SESSIONS = 32;
    private static final Duration SESSION_LIFETIME = Duration.ofSeconds(10);
    private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
    private static final PeerReply OTHER_HOST = new PeerReply.Refused("other-host", "");

    private final Supplier<HoldfastConfig> config;
    private final Supplier<Optional<SwarmSnapshot>> swarm;

    /**
     * The sessions that other agents have opened. Each stays for its full lifetime, so their limit is also a rate
     * limit.
     */
    private final Map<SessionKey, Session> sessions = new HashMap<>();

    private record SessionKey(InetAddress client, int token) {}

    /** Creates an idle instance. The suppliers are read at the start of each measurement. */
    public FirewallProbes(Supplier<HoldfastConfig> config, Supplier<Optional<SwarmSnapshot>> swarm) {
        this.config = config;
        this.swarm = swarm;
    }

    /** Tests both directions between this host and every other host of the cluster. Blocks for a few seconds. */
    public Report measure(ClusterReport cluster, Peers peers) {
        return new Measurement(plan(), peers).run(cluster);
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
            Session session = sessions.get(key);
            if (session == null) {
                if (request.round() != 0) {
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

    private Session openSession(SessionKey key, Map<RequiredTraffic, ProbePacket> packets, List<String> requestedIds) {
        packets.keySet().removeIf(traffic -> !requestedIds.contains(traffic.id()));
        Session session = new Session(key.token(), packets);
        sessions.put(key, session);
        CompletableFuture.delayedExecutor(
                        SESSION_LIFETIME.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
                .execute(() -> closeSession(key));
        return session;
    }

    private static PeerReply refused(String reason) {
        return new PeerReply.Refused(reason, "");
    }

    private synchronized void closeSession(SessionKey key) {
        Objects.requireNonNull(sessions.remove(key)).close();
    }

    private FirewallProbePlan plan() {
        return new FirewallProbePlan(config.get(), swarm.get(), NetworkScan.networkCards());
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

    /**
     * One host's sockets during a measurement. Both hosts derive the same marker for each test packet from a shared
     * random token, which distinguishes test packets from real traffic.
     */
    private static final class Session implements AutoCloseable {
        private final int token;
        private final Map<RequiredTraffic, ProbePacket> packets;
        private final Map<RequiredTraffic, ProbePacket.Listener> listeners = new HashMap<>();
        private final Map<RequiredTraffic, Integer> sendErrnos = new HashMap<>();
        private int rounds;

        /** Starts listening. */
        Session(int token, Map<RequiredTraffic, ProbePacket> packets) {
            this.token = token;
            this.packets = packets;
            try {
                packets.forEach((traffic, packet) -> listeners.put(traffic, packet.listen(marker(traffic))));
            } catch (SystemCallException e) {
                close();
                throw e;
            }
        }

        /** Sends each wanted packet once. Does nothing after {@link #MAX_ATTEMPTS} calls. */
        void send(Predicate<String> wanted) {
            if (rounds++ < MAX_ATTEMPTS) {
                packets.forEach((traffic, packet) -> {
                    if (wanted.test(traffic.id())) {
                        sendErrnos.put(traffic, packet.send(marker(traffic)));
                    }
                });
            }
        }

        Probed report() {
            return new Probed(listeners.entrySet().stream()
                    .map(entry -> new Probed.Packet(
                            entry.getKey().id(),
                            entry.getValue().arrived(),
                            sendErrnos.getOrDefault(entry.getKey(), 0)))
                    .toList());
        }

        private int marker(RequiredTraffic traffic) {
            return token + traffic.id().hashCode();
        }

        @Override
        public void close() {
            listeners.values().forEach(ProbePacket.Listener::close);
        }
    }

    /** The measuring side, which tests all other hosts concurrently. */
    private static final class Measurement {
        private static final int MAX_ADDRESSES = 16;
        private static final int TOKEN_BOUND = 1_000_000_000;
        private static final long FIRST_WAIT_MILLIS = 50;
        /** Later rounds wait longer, because Wi-Fi delays multicast by a few beacon intervals. */
        private static final long WAIT_INCREMENT_MILLIS = 300;

        private final FirewallProbePlan plan;
        private final Peers peers;
        private final List<LostPacket> lost = new CopyOnWriteArrayList<>();
        private final Set<String> unmeasured = new ConcurrentSkipListSet<>();
        private final Set<String> measured = ConcurrentHashMap.newKeySet();

        Measurement(FirewallProbePlan plan, Peers peers) {
            this.plan = plan;
            this.peers = peers;
        }

        Report run(ClusterReport cluster) {
            List<InstanceSpec> specs = plan.config().vrrp().specs();
            if (peers.hosts().channelDisabled()) {
                return new Report(
                        List.of(), List.of("packets between the hosts: this agent has no token; see: holdfast status"));
            }
            // The status does not show which host has a link-local address, so every agent is tried for each.
            List<InetAddress> linkLocal = specs.stream()
                    .flatMap(spec -> FirewallProbePlan.unicastPeers(spec).stream()
                            .map(peer -> FirewallProbePlan.toScopedAddress(peer, plan.ifindex(spec))))
                    .filter(InetAddress::isLinkLocalAddress)
                    .distinct()
                    .toList();
            try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                // Hosts that sent no status are included, because with an MTU problem small replies still arrive.
                cluster.peers().forEach(agent -> {
                    String name = agent.name();
                    threads.execute(() -> measureHost(name, addresses(agent)));
                    linkLocal.forEach(peer -> threads.execute(() -> measureHost(name, List.of(peer))));
                });
            }
            if (unmeasured.isEmpty()) {
                reportUntestedTraffic(specs);
            }
            return new Report(
                    lost.stream()
                            .sorted(Comparator.comparing(LostPacket::address))
                            .toList(),
                    List.copyOf(unmeasured));
        }

        private void reportUntestedTraffic(List<InstanceSpec> specs) {
            for (InstanceSpec spec : specs) {
                RequiredTraffic adverts = RequiredTraffic.ofAdverts(spec);
                if (!measured.contains(deduplicationKey(adverts, plan.ifindex(spec), spec.family()))) {
                    unmeasured.add(
                            adverts.describe() + " on " + spec.interfaceName() + ": no other agent is known there");
                }
            }
            if (!plan.swarmTraffic().stream().allMatch(traffic -> measured.contains(traffic.id()))) {
                unmeasured.add("the Swarm's ports: no other agent is known in its network");
            }
        }

        private List<InetAddress> addresses(ClusterReport.Agent agent) {
            return agent.addresses().stream()
                    // Drop the IPv6 scope, which refers to an interface of the other host.
                    .flatMap(text -> AdvertiseAddress.parseLiteral(text.replaceFirst("%.*", "")).stream())
                    .filter(plan::isAllowedTarget)
                    .limit(MAX_ADDRESSES)
                    .toList();
        }

        /** A port is measured once for each host, VRRP once for each interface and family. */
        private static String deduplicationKey(RequiredTraffic traffic, int ifindex, IpFamily family) {
            return traffic.isVrrp() ? traffic.id() + " " + ifindex + " " + family : traffic.id();
        }

        private static String deduplicationKey(RequiredTraffic traffic, ProbePacket packet) {
            return deduplicationKey(traffic, packet.ifindex(), packet.remote().family());
        }

        private void measureHost(String name, List<InetAddress> addresses) {
            if (addresses.isEmpty()) {
                unmeasured.add("packets to and from " + name + ": it has no known address in this host's networks");
            }
            Set<String> tried = new HashSet<>();
            for (InetAddress remote : addresses) {
                try {
                    InetAddress local = plan.sourceAddressFor(remote);
                    Map<RequiredTraffic, ProbePacket> packets = plan.packets(local, remote);
                    packets.entrySet()
                            .removeIf(entry -> !tried.add(deduplicationKey(entry.getKey(), entry.getValue())));
                    if (!packets.isEmpty()) {
                        exchange(name, local, remote, packets);
                    }
                } catch (IOException | SystemCallException e) {
                    unmeasured.add("packets to and from " + name + ": that needs an agent at "
                            + FirewallProbePlan.toIpAddress(remote) + ", port "
                            + plan.config().peers().listen().getPort() + " (" + e.getMessage() + ")");
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
        }

        /** Runs rounds with one host until every packet has arrived in both directions or the attempts are used up. */
        private void exchange(
                String name, InetAddress local, InetAddress remote, Map<RequiredTraffic, ProbePacket> packets)
                throws IOException, InterruptedException {
            int token = ThreadLocalRandom.current().nextInt(TOKEN_BOUND);
            List<String> pendingIds = new ArrayList<>(
                    packets.keySet().stream().map(RequiredTraffic::id).toList());
            try (Session session = new Session(token, packets)) {
                for (int round = 0; ; round++) {
                    Probed localReport = session.report();
                    List<String> wanted = pendingIds.stream()
                            .filter(id -> !hasArrived(localReport, id))
                            .toList();
                    PeerReply reply = peers.ask(
                            name,
                            new PeerRequest.Probe(
                                    FirewallProbePlan.toIpAddress(local).toString(),
                                    FirewallProbePlan.toIpAddress(remote).toString(),
                                    token,
                                    round,
                                    wanted),
                            REQUEST_TIMEOUT);
                    if (reply.equals(OTHER_HOST) && remote.isLinkLocalAddress()) {
                        return;
                    }
                    if (!(reply instanceof Probed remoteReport)) {
                        throw new IOException(reply.describeFailure());
                    }
                    pendingIds.removeIf(id -> find(remoteReport, id).isEmpty()
                            || (hasArrived(localReport, id) && hasArrived(remoteReport, id)));
                    if (pendingIds.isEmpty() || round == MAX_ATTEMPTS) {
                        recordResults(
                                name,
                                FirewallProbePlan.toIpAddress(remote).toString(),
                                packets,
                                session.report(),
                                remoteReport);
                        return;
                    }
                    session.send(id -> pendingIds.contains(id) && !hasArrived(remoteReport, id));
                    Thread.sleep(FIRST_WAIT_MILLIS + WAIT_INCREMENT_MILLIS * round);
                }
            }
        }

        private void recordResults(
                String remoteName,
                String address,
                Map<RequiredTraffic, ProbePacket> packets,
                Probed localReport,
                Probed remoteReport) {
            packets.forEach((traffic, packet) -> {
                if (find(remoteReport, traffic.id()).isEmpty()) {
                    unmeasured.add(traffic.describe() + ": " + remoteName + " does not expect them at " + address);
                    return;
                }
                measured.add(deduplicationKey(traffic, packet));
                for (boolean inbound : List.of(true, false)) {
                    String from = inbound ? remoteName : plan.config().node();
                    String to = inbound ? plan.config().node() : remoteName;
                    Probed receiver = inbound ? localReport : remoteReport;
                    // The loss of a large packet is worth reporting only if the small one arrived.
                    boolean smallPacketLost = traffic.large()
                            && !hasArrived(receiver, traffic.withLarge(false).id());
                    if (hasArrived(receiver, traffic.id()) || smallPacketLost) {
                        continue;
                    }
                    int errno = find(inbound ? remoteReport : localReport, traffic.id())
                            .map(Probed.Packet::error)
                            .orElse(0);
                    // Linux fails a send with EPERM if the local firewall drops the packet.
                    if (errno == 0 || Errno.EPERM.is(errno) || Errno.ENOBUFS.is(errno)) {
                        lost.add(new LostPacket(traffic, from, to, address, inbound, Errno.EPERM.is(errno)));
                    } else {
                        unmeasured.add(traffic.describe() + ": " + from + " can't send them: " + Errno.describe(errno));
                    }
                }
            });
        }

        private static boolean hasArrived(Probed report, String id) {
            return find(report, id).filter(Probed.Packet::arrived).isPresent();
        }

        private static Optional<Probed.Packet> find(Probed report, String id) {
            return report.packets().stream()
                    .filter(packet -> packet.id().equals(id))
                    .findFirst();
        }
    }
}
