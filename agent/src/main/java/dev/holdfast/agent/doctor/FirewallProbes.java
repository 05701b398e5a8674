package dev.holdfast.agent.doctor;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.status.SharedAddresses;
import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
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
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The agent's part of {@code doctor}: it exchanges test packets with other agents. The asking agent sends the HTTP
 * header {@code Holdfast-Probe: TOKEN ROUND ID,ID}. The other one listens from round 0 on, sends the named packets, and
 * answers with what it has received. No socket is open between measurements.
 */
public final class FirewallProbes {
    /** How often a packet is sent before it counts as lost. */
    static final int TRIES = 3;

    static final int MAX_SESSIONS = 32;
    private static final Duration LIFETIME = Duration.ofSeconds(10);
    private static final Pattern REQUEST = Pattern.compile("(\\d{1,9}) (\\d) ?(.*)");

    private final Supplier<HoldfastConfig> config;
    private final Supplier<Optional<SwarmSnapshot>> swarm;

    /** A session counts for its whole lifetime, so the limit is also a rate. */
    private final Map<Key, Session> sessions = new HashMap<>();

    /** Limits the requests that wait for the lock. Each holds memory, even after its client is disconnected. */
    private final Semaphore waiting = new Semaphore(MAX_SESSIONS);

    private record Key(InetAddress client, int token) {}

    /** Asks another agent over HTTP. */
    public interface Client {
        /** {@return the other agent's {@link FirewallProbes#answer}} */
        JsonNode ask(InetAddress local, InetAddress remote, String request) throws IOException;
    }

    /** Opens nothing. */
    public FirewallProbes(Supplier<HoldfastConfig> config, Supplier<Optional<SwarmSnapshot>> swarm) {
        this.config = config;
        this.swarm = swarm;
    }

    /** Measures both directions to each host in {@code status --all}. Blocks for some seconds. */
    public ObjectNode measure(JsonNode all, Client client) {
        return new ObjectMapper().valueToTree(new Measurement(plan(), client).run(all));
    }

    /** Answers an untrusted client with {@code packets}, or with the reason in {@code refused}. */
    public ObjectNode answer(InetAddress local, InetAddress client, String request) {
        if (!waiting.tryAcquire()) {
            return JsonNodeFactory.instance.objectNode().put("refused", "too-many-measurements");
        }
        try {
            return answerLocked(local, client, request);
        } finally {
            waiting.release();
        }
    }

    private synchronized ObjectNode answerLocked(InetAddress local, InetAddress client, String request) {
        ObjectNode answer =
                JsonNodeFactory.instance.objectNode().put("node", config.get().node());
        Matcher matcher = REQUEST.matcher(request);
        if (!matcher.matches()) {
            return answer.put("refused", "bad-request");
        }
        Key key = new Key(client, Integer.parseInt(matcher.group(1)));
        List<String> wanted = List.of(matcher.group(3).split(",", -1));
        try {
            Session session = sessions.get(key);
            if (session == null) {
                if (!matcher.group(2).equals("0")) {
                    return answer.put("refused", "too-late");
                }
                long clientSessions = sessions.keySet().stream()
                        .filter(each -> each.client().equals(client))
                        .count();
                if (sessions.size() >= MAX_SESSIONS || clientSessions >= MAX_SESSIONS / 2) {
                    return answer.put("refused", "too-many-measurements");
                }
                FirewallProbePlan plan = plan();
                if (!plan.allows(client)) {
                    return answer.put("refused", "unknown-host");
                }
                Map<RequiredTraffic, ProbePacket> packets = plan.packets(local, client);
                packets.keySet().removeIf(traffic -> !wanted.contains(traffic.id()));
                session = new Session(key.token(), packets);
                sessions.put(key, session);
                CompletableFuture.delayedExecutor(
                                LIFETIME.toMillis(), TimeUnit.MILLISECONDS, Thread::startVirtualThread)
                        .execute(() -> end(key));
            }
            session.send(wanted::contains);
            return answer.set("packets", session.report());
        } catch (IOException | EngineException | SystemCallException e) {
            return answer.put("refused", "no-socket");
        }
    }

    private synchronized void end(Key key) {
        Objects.requireNonNull(sessions.remove(key)).close();
    }

    private FirewallProbePlan plan() {
        return new FirewallProbePlan(config.get(), swarm.get(), NetworkScan.networkCards());
    }

    /** What did not arrive, and what could not be measured. */
    record Report(List<Lost> lost, List<String> unmeasured) {}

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

        /** For each id: whether the other host's packet has {@code arrived}, and the {@code error} of sending ours. */
        ObjectNode report() {
            ObjectNode report = JsonNodeFactory.instance.objectNode();
            listeners.forEach((traffic, listener) -> report.putObject(traffic.id())
                    .put("arrived", listener.arrived())
                    .put("error", errors.getOrDefault(traffic, 0)));
            return report;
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
        private final Client client;
        private final List<Lost> lost = new CopyOnWriteArrayList<>();
        private final Set<String> unmeasured = new ConcurrentSkipListSet<>();
        private final Set<String> measured = ConcurrentHashMap.newKeySet();

        Measurement(FirewallProbePlan plan, Client client) {
            this.plan = plan;
            this.client = client;
        }

        Report run(JsonNode all) {
            List<InstanceSpec> specs = plan.config().vrrp().specs();
            try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                // Include hosts that sent no status: a small answer may pass where a large one does not.
                all.path("agents")
                        .valueStream()
                        .skip(1)
                        .forEach(agent ->
                                threads.execute(() -> measureHost(SharedAddresses.hostName(agent), addresses(agent))));
                // The status lists no link-local addresses.
                specs.stream()
                        .flatMap(spec -> FirewallProbePlan.peers(spec).stream()
                                .map(peer -> FirewallProbePlan.scoped(peer, plan.ifindex(spec))))
                        .filter(InetAddress::isLinkLocalAddress)
                        .distinct()
                        .forEach(peer -> threads.execute(
                                () -> measureHost(FirewallProbePlan.ip(peer).toString(), List.of(peer))));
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

        private List<InetAddress> addresses(JsonNode agent) {
            return Stream.concat(
                            Stream.of(agent.path("address")),
                            agent.at("/status/addresses").valueStream())
                    // A scope names an interface of the other host.
                    .flatMap(text -> Stream.ofNullable(
                            AdvertiseAddress.literal(text.asText().replaceFirst("%.*", ""))))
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
                        exchange(local, remote, packets);
                    }
                } catch (IOException | SystemCallException e) {
                    unmeasured.add("packets to and from " + name + ": that needs an agent at "
                            + FirewallProbePlan.ip(remote) + ", port "
                            + plan.config().http().listen().getPort() + " (" + e.getMessage() + ")");
                } catch (InterruptedException e) {
                    Thread.currentThread().interrupt();
                    return;
                }
            }
        }

        private void exchange(InetAddress local, InetAddress remote, Map<RequiredTraffic, ProbePacket> packets)
                throws IOException, InterruptedException {
            int token = ThreadLocalRandom.current().nextInt(1_000_000_000);
            List<String> ids = new ArrayList<>(
                    packets.keySet().stream().map(RequiredTraffic::id).toList());
            try (Session session = new Session(token, packets)) {
                for (int round = 0; ; round++) {
                    JsonNode ours = session.report();
                    String wanted =
                            ids.stream().filter(id -> !arrived(ours, id)).collect(Collectors.joining(","));
                    JsonNode answer = client.ask(local, remote, token + " " + round + " " + wanted);
                    JsonNode theirs = answer.path("packets");
                    if (!theirs.isObject()) {
                        throw new IOException(
                                "it refuses: " + answer.path("refused").asText());
                    }
                    ids.removeIf(id -> !theirs.has(id) || (arrived(ours, id) && arrived(theirs, id)));
                    if (ids.isEmpty() || round == TRIES) {
                        compare(
                                answer.path("node").asText(),
                                FirewallProbePlan.ip(remote).toString(),
                                packets,
                                session.report(),
                                theirs);
                        return;
                    }
                    session.send(id -> ids.contains(id) && !arrived(theirs, id));
                    // Wi-Fi delays multicast by a few beacon intervals.
                    Thread.sleep(50 + 300L * round);
                }
            }
        }

        private void compare(
                String other,
                String address,
                Map<RequiredTraffic, ProbePacket> packets,
                JsonNode ours,
                JsonNode theirs) {
            packets.forEach((traffic, packet) -> {
                if (!theirs.has(traffic.id())) {
                    unmeasured.add(traffic.text() + ": " + other + " does not expect them at " + address);
                    return;
                }
                measured.add(key(traffic, packet));
                for (boolean inbound : List.of(true, false)) {
                    String from = inbound ? other : plan.config().node();
                    String to = inbound ? plan.config().node() : other;
                    JsonNode receiver = inbound ? ours : theirs;
                    // Do not report a large packet if the small one is lost too.
                    if (arrived(receiver, traffic.id())
                            || (traffic.large()
                                    && !arrived(receiver, traffic.id().replace("large", "")))) {
                        continue;
                    }
                    int error = (inbound ? theirs : ours)
                            .path(traffic.id())
                            .path("error")
                            .asInt();
                    if (error == 0 || Errno.EPERM.is(error) || Errno.ENOBUFS.is(error)) {
                        lost.add(new Lost(traffic, from, to, address, inbound, Errno.EPERM.is(error)));
                    } else {
                        unmeasured.add(traffic.text() + ": " + from + " can't send them: " + Errno.describe(error));
                    }
                }
            });
        }

        private static boolean arrived(JsonNode report, String id) {
            return report.path(id).path("arrived").asBoolean();
        }
    }
}
