package dev.holdfast.agent.doctor;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.status.ClusterReport;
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
import java.util.stream.Stream;

/**
 * The agent's part of {@code doctor}: it exchanges test packets with other agents. The asking agent sends a
 * {@link PeerRequest.Probe}. The other one listens from round 0 on, sends the named packets, and
 * answers with what it has received. No socket is open between measurements.
 */
public final class FirewallProbes {
    /** How often a packet is sent before it counts as lost. */
    static final int TRIES = 3;

    static final int MAX_SESSIONS = 32;
    private static final Duration LIFETIME = Duration.ofSeconds(10);
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final PeerReply OTHER_HOST = new PeerReply.Refused("other-host", "");

    private final Supplier<HoldfastConfig> config;
    private final Supplier<Optional<SwarmSnapshot>> swarm;

    /** A session counts for its whole lifetime, so the limit is also a rate. */
    private final Map<Key, Session> sessions = new HashMap<>();

    private record Key(InetAddress client, int token) {}

    /** Opens nothing. */
    public FirewallProbes(Supplier<HoldfastConfig> config, Supplier<Optional<SwarmSnapshot>> swarm) {
        this.config = config;
        this.swarm = swarm;
    }

    /** Measures both directions to each host in {@code status --all}. Blocks for some seconds. */
    public Report measure(ClusterReport all, Peers peers) {
        return new Measurement(plan(), peers).run(all);
    }

    /** Answers another agent. */
    public synchronized PeerReply answer(PeerRequest.Probe request) {
        InetAddress from = AdvertiseAddress.literal(request.from());
        InetAddress to = AdvertiseAddress.literal(request.to());
        if (from == null || to == null) {
            return refused("bad-request");
        }
        Key key = new Key(from, request.token());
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
                if (!plan.isOwn(FirewallProbePlan.ip(to))) {
                    return OTHER_HOST;
                }
                int link = plan.ifindexOfPeer(FirewallProbePlan.ip(from));
                InetAddress client = FirewallProbePlan.scoped(FirewallProbePlan.ip(from), link);
                if (!plan.allows(client)) {
                    return refused("unknown-host");
                }
                Map<RequiredTraffic, ProbePacket> packets = plan.packets(to, client);
                packets.keySet().removeIf(traffic -> !request.wanted().contains(traffic.id()));
                session = new Session(key.token(), packets);
                sessions.put(key, session);
                CompletableFuture.delayedExecutor(
                                LIFETIME.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
                        .execute(() -> end(key));
            }
            session.send(request.wanted()::contains);
            return session.report();
        } catch (IOException | EngineException | SystemCallException e) {
            return refused("no-socket");
        }
    }

    private static PeerReply refused(String reason) {
        return new PeerReply.Refused(reason, "");
    }

    private synchronized void end(Key key) {
        Objects.requireNonNull(sessions.remove(key)).close();
    }

    private FirewallProbePlan plan() {
        return new FirewallProbePlan(config.get(), swarm.get(), NetworkScan.networkCards());
    }

    /** What did not arrive, and what could not be measured. */
    public record Report(List<Lost> lost, List<String> unmeasured) {}

    /**
     * A packet that did not arrive.
     *
     * @param address of the other host
     * @param inbound whether this host was the receiver
     * @param atSender whether the sender's own firewall dropped it
     */
    record Lost(RequiredTraffic traffic, String from, String to, String address, boolean inbound, boolean atSender) {}

    /** One host's side of a measurement. Both hosts derive the marks of their packets from the same token. */
    private static final class Session implements AutoCloseable {
        private final int token;
        private final Map<RequiredTraffic, ProbePacket> packets;
        private final Map<RequiredTraffic, ProbePacket.Listener> listeners = new HashMap<>();
        private final Map<RequiredTraffic, Integer> errors = new HashMap<>();
        private int rounds;

        /** Starts listening. */
        Session(int token, Map<RequiredTraffic, ProbePacket> packets) {
            this.token = token;
            this.packets = packets;
            try {
                packets.forEach((traffic, packet) -> listeners.put(traffic, packet.listen(mark(traffic))));
            } catch (SystemCallException e) {
                close();
                throw e;
            }
        }

        /** Sends each wanted packet once. Does nothing after {@link #TRIES} calls. */
        void send(Predicate<String> wanted) {
            if (rounds++ < TRIES) {
                packets.forEach((traffic, packet) -> {
                    if (wanted.test(traffic.id())) {
                        errors.put(traffic, packet.send(mark(traffic)));
                    }
                });
            }
        }

        Probed report() {
            return new Probed(listeners.entrySet().stream()
                    .map(each -> new Probed.Packet(
                            each.getKey().id(), each.getValue().arrived(), errors.getOrDefault(each.getKey(), 0)))
                    .toList());
        }

        private int mark(RequiredTraffic traffic) {
            return token + traffic.id().hashCode();
        }

        @Override
        public void close() {
            listeners.values().forEach(ProbePacket.Listener::close);
        }
    }

    /** The asking side: one measurement with all other hosts at once. */
    private static final class Measurement {
        private static final int MAX_ADDRESSES = 16;

        private final FirewallProbePlan plan;
        private final Peers peers;
        private final List<Lost> lost = new CopyOnWriteArrayList<>();
        private final Set<String> unmeasured = new ConcurrentSkipListSet<>();
        private final Set<String> measured = ConcurrentHashMap.newKeySet();

        Measurement(FirewallProbePlan plan, Peers peers) {
            this.plan = plan;
            this.peers = peers;
        }

        Report run(ClusterReport all) {
            List<InstanceSpec> specs = plan.config().vrrp().specs();
            if (peers.hosts().off()) {
                return new Report(
                        List.of(), List.of("packets between the hosts: this agent has no token; see: holdfast status"));
            }
            // The status lists no link-local addresses, so each agent is asked for each of them.
            List<InetAddress> linkLocal = specs.stream()
                    .flatMap(spec -> FirewallProbePlan.peers(spec).stream()
                            .map(peer -> FirewallProbePlan.scoped(peer, plan.ifindex(spec))))
                    .filter(InetAddress::isLinkLocalAddress)
                    .distinct()
                    .toList();
            try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                // Include hosts that sent no status: a small answer may pass where a large one does not.
                all.others().forEach(agent -> {
                    String name = agent.name();
                    threads.execute(() -> measureHost(name, addresses(agent)));
                    linkLocal.forEach(peer -> threads.execute(() -> measureHost(name, List.of(peer))));
                });
            }
            if (unmeasured.isEmpty()) {
                specs.stream()
                        .filter(spec -> !measured.contains(
                                key(RequiredTraffic.adverts(spec), plan.ifindex(spec), spec.family())))
                        .forEach(spec -> unmeasured.add(RequiredTraffic.adverts(spec)
                                        .text() + " on " + spec.interfaceName() + ": no other agent is known there"));
                if (!plan.swarmTraffic().stream().allMatch(traffic -> measured.contains(traffic.id()))) {
                    unmeasured.add("the Swarm's ports: no other agent is known in its network");
                }
            }
            return new Report(
                    lost.stream().sorted(Comparator.comparing(Lost::address)).toList(), List.copyOf(unmeasured));
        }

        private List<InetAddress> addresses(ClusterReport.Agent agent) {
            return agent.addresses().stream()
                    // A scope names an interface of the other host.
                    .flatMap(text -> Stream.ofNullable(AdvertiseAddress.literal(text.replaceFirst("%.*", ""))))
                    .filter(plan::allows)
                    .limit(MAX_ADDRESSES)
                    .toList();
        }

        /** A port is measured once for each host, VRRP once for each interface and family. */
        private static String key(RequiredTraffic traffic, int ifindex, IpFamily family) {
            return traffic.port() == 0 ? traffic.id() + " " + ifindex + " " + family : traffic.id();
        }

        private static String key(RequiredTraffic traffic, ProbePacket packet) {
            return key(traffic, packet.ifindex(), packet.remote().family());
        }

        private void measureHost(String name, List<InetAddress> addresses) {
            if (addresses.isEmpty()) {
                unmeasured.add("packets to and from " + name + ": it has no known address in this host's networks");
            }
            Set<String> tried = new HashSet<>();
            for (InetAddress remote : addresses) {
                try {
                    InetAddress local = plan.source(remote);
                    Map<RequiredTraffic, ProbePacket> packets = plan.packets(local, remote);
                    packets.entrySet().removeIf(each -> !tried.add(key(each.getKey(), each.getValue())));
                    if (!packets.isEmpty()) {
                        exchange(name, local, remote, packets);
                    }
                } catch (IOException | SystemCallException e) {
                    unmeasured.add("packets to and from " + name + ": that needs an agent at "
                            + FirewallProbePlan.ip(remote) + ", port "
                            + plan.config().peers().listen().getPort() + " (" + e.getMessage() + ")");
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
        }

        private void exchange(
                String name, InetAddress local, InetAddress remote, Map<RequiredTraffic, ProbePacket> packets)
                throws IOException, InterruptedException {
            int token = ThreadLocalRandom.current().nextInt(1_000_000_000);
            List<String> ids = new ArrayList<>(
                    packets.keySet().stream().map(RequiredTraffic::id).toList());
            try (Session session = new Session(token, packets)) {
                for (int round = 0; ; round++) {
                    Probed ours = session.report();
                    List<String> wanted =
                            ids.stream().filter(id -> !arrived(ours, id)).toList();
                    PeerReply answer = peers.ask(
                            name,
                            new PeerRequest.Probe(
                                    FirewallProbePlan.ip(local).toString(),
                                    FirewallProbePlan.ip(remote).toString(),
                                    token,
                                    round,
                                    wanted),
                            TIMEOUT);
                    if (answer.equals(OTHER_HOST) && remote.isLinkLocalAddress()) {
                        return;
                    }
                    if (!(answer instanceof Probed theirs)) {
                        throw new IOException(answer.objection());
                    }
                    ids.removeIf(id -> find(theirs, id).isEmpty() || (arrived(ours, id) && arrived(theirs, id)));
                    if (ids.isEmpty() || round == TRIES) {
                        compare(name, FirewallProbePlan.ip(remote).toString(), packets, session.report(), theirs);
                        return;
                    }
                    session.send(id -> ids.contains(id) && !arrived(theirs, id));
                    // Wi-Fi delays multicast by a few beacon intervals.
                    Thread.sleep(50 + 300L * round);
                }
            }
        }

        private void compare(
                String other, String address, Map<RequiredTraffic, ProbePacket> packets, Probed ours, Probed theirs) {
            packets.forEach((traffic, packet) -> {
                if (find(theirs, traffic.id()).isEmpty()) {
                    unmeasured.add(traffic.text() + ": " + other + " does not expect them at " + address);
                    return;
                }
                measured.add(key(traffic, packet));
                for (boolean inbound : List.of(true, false)) {
                    String from = inbound ? other : plan.config().node();
                    String to = inbound ? plan.config().node() : other;
                    Probed receiver = inbound ? ours : theirs;
                    // Do not report a large packet if the small one is lost too.
                    if (arrived(receiver, traffic.id())
                            || (traffic.large()
                                    && !arrived(receiver, traffic.id().replace("large", "")))) {
                        continue;
                    }
                    int error = find(inbound ? theirs : ours, traffic.id())
                            .map(Probed.Packet::error)
                            .orElse(0);
                    if (error == 0 || Errno.EPERM.is(error) || Errno.ENOBUFS.is(error)) {
                        lost.add(new Lost(traffic, from, to, address, inbound, Errno.EPERM.is(error)));
                    } else {
                        unmeasured.add(traffic.text() + ": " + from + " can't send them: " + Errno.describe(error));
                    }
                }
            });
        }

        private static boolean arrived(Probed report, String id) {
            return find(report, id).filter(Probed.Packet::arrived).isPresent();
        }

        private static Optional<Probed.Packet> find(Probed report, String id) {
            return report.packets().stream()
                    .filter(packet -> packet.id().equals(id))
                    .findFirst();
        }
    }
}
