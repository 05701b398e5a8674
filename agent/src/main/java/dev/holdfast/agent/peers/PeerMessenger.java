package dev.holdfast.agent.peers;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.agent.config.SharedSettings;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.peer.RefusalLog.PeerCounters;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.world.Hosts;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Talks to the other agents: exchanges reports once a second, and sends and answers requests. Without a token, the
 * channel is not loaded and there are no peers.
 */
public final class PeerMessenger implements Peers, AutoCloseable {
    /** The time between reports. */
    public static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    private static final Duration JUST_EXCHANGED = Duration.ofMillis(900);
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    /** A survey lists all interfaces, and a Docker host has one for each container. */
    private static final int QUIET_ROUNDS_PER_SURVEY = 5;

    /** How long the members have to reconnect after a token was retired. */
    private static final Duration RENEWAL_DELAY = Duration.ofSeconds(15);

    /** Short, because shutdown waits for it. */
    private static final Duration GOODBYE_TIMEOUT = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(PeerMessenger.class);

    private final PeerRequestHandler requestHandler;
    private final Supplier<AgentReport> own;
    private final Supplier<Set<InetAddress>> local;
    private final Supplier<Set<InetAddress>> swarm;
    private final Membership membership;
    private final ThisHost host;
    private final PeerCounters counters = new PeerCounters();
    private final RequestCounts requests = new RequestCounts();
    private final PeerReports reports = new PeerReports();

    private final Set<String> reportsInFlight = ConcurrentHashMap.newKeySet();
    private final Set<String> reportsDue = ConcurrentHashMap.newKeySet();
    private final Semaphore wake = new Semaphore(0);
    private volatile @Nullable Settings settings;
    private volatile @Nullable PeerChannel channel;
    private volatile ConfiguredPeers configuredPeers = ConfiguredPeers.EMPTY;

    private volatile String fault = "";
    private volatile boolean closed;
    private @Nullable Thread thread;
    private @Nullable Cluster surveyed;
    private long quietRounds;
    private long openedNanos;

    /** What the member list needs from the rest of the agent. */
    public interface ThisHost {
        /** Makes the adverts follow the list; {@return this host's entry after that} */
        Member.Details follow(MemberList list);

        /** Called when another agent reports a change in its containers, its routers or its probes. */
        default void peerServingChanged() {}

        /** {@return the hosts whose adverts were accepted last} */
        Set<InetAddress> masters();

        /** {@return the hosts that were last heard to sign adverts with the token} */
        Set<InetAddress> signers();

        /** {@return the alert URL for a cluster that has none yet} */
        Optional<URI> initialAlertUrl();

        /** {@return the settings for a host that joins} */
        SharedSettings settings() throws ConfigException;
    }

    /** The configured settings. */
    private record Settings(
            String node, PeersConfig config, List<InetAddress> unicastPeers, Set<InetAddress> virtualAddresses) {
        boolean sameChannelAs(@Nullable Settings other) {
            return other != null
                    && node.equals(other.node)
                    && config.listen().equals(other.config.listen())
                    && config.secrets().equals(other.config.secrets());
        }
    }

    /** What a round knows without a survey. */
    private record Cluster(Settings settings, MemberList list, List<PeerState> peers) {
        boolean isWhole() {
            return !peers.isEmpty() && peers.stream().allMatch(PeerState::connected);
        }
    }

    /**
     * Does nothing until the first {@link #apply}.
     *
     * @param requestHandler answers the others, see {@link PeerRequestRouter}
     * @param own this agent's report
     * @param local this host's addresses
     * @param swarm where the Swarm's nodes are, see {@link SwarmAddresses}
     */
    public PeerMessenger(
            PeerRequestHandler requestHandler,
            Supplier<AgentReport> own,
            Supplier<Set<InetAddress>> local,
            Supplier<Set<InetAddress>> swarm,
            Membership membership,
            ThisHost host) {
        this.requestHandler = requestHandler;
        this.own = own;
        this.local = local;
        this.swarm = swarm;
        this.membership = membership;
        this.host = host;
    }

    /**
     * Applies the configuration to the channel. Returns at once; a separate thread does the work.
     *
     * @param node this agent's name
     * @param unicastPeers the peers of all instances; agents may run there
     * @param virtualAddresses not used to reach a node, because they move between hosts
     */
    public synchronized void apply(
            String node, PeersConfig config, Collection<InetAddress> unicastPeers, Set<InetAddress> virtualAddresses) {
        if (closed) {
            return;
        }
        settings = new Settings(node, config, List.copyOf(unicastPeers), Set.copyOf(virtualAddresses));
        if (thread == null && config.isOn()) {
            thread = Thread.ofPlatform().daemon().name("peers").start(this::run);
        }
        wake.release();
    }

    private void run() {
        @Nullable Settings running = null;
        while (!closed) {
            Settings current = settings;
            try {
                if (current != null && !current.sameChannelAs(running)) {
                    reopen(current);
                    running = current;
                }
                if (current != null) {
                    round(current);
                }
            } catch (RuntimeException e) {
                LOG.error("Peers: a round failed; trying again", e);
            }
            try {
                if (wake.tryAcquire(REPORT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                    wake.drainPermits();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private synchronized void reopen(Settings current) {
        closeChannel();
        if (closed || !current.config().isOn()) {
            configuredPeers = ConfiguredPeers.EMPTY;
            return;
        }
        try {
            PeerChannel newChannel = new PeerChannel(
                    current.node(),
                    current.config().listen(),
                    current.config().secrets(),
                    this::answer,
                    counters,
                    PeerLimits.DEFAULT);
            membership.open(current.config().secrets());
            channel = newChannel;
            openedNanos = System.nanoTime();
            // A host that joins must find this one in the list.
            round(current);
            newChannel.start();
            fault = "";
        } catch (GeneralSecurityException e) {
            fault = "the channel can't be opened: " + e.getMessage();
            LOG.error("Peers: {}", fault);
        }
    }

    /** Sends a report to each connected agent. */
    private void round(Settings current) {
        PeerChannel open = channel;
        if (open == null) {
            return;
        }
        List<PeerState> states = open.peers();
        if (System.nanoTime() - openedNanos > RENEWAL_DELAY.toNanos() && membership.renewIfTokenRetired()) {
            reports.all().stream()
                    .map(Hosts.Host::name)
                    .filter(name -> !membership.list().has(name))
                    .forEach(reports::forget);
        }
        Cluster cluster = new Cluster(current, membership.list(), states);
        if (!cluster.isWhole() || !cluster.equals(surveyed) || ++quietRounds % QUIET_ROUNDS_PER_SURVEY == 0) {
            survey(current, states);
            open.connect(configuredPeers.all());
            surveyed = cluster;
        }
        connectedNames(states).stream()
                .filter(name -> reportsDue.contains(name)
                        || !reports.cameWithin(name, JUST_EXCHANGED)
                        || !membership.isKnownTo(name))
                .filter(reportsInFlight::add)
                .forEach(name -> Thread.startVirtualThread(() -> sendReport(name)));
    }

    /** Updates the members and the addresses to connect to, from the interfaces, the routers and the Swarm. */
    private void survey(Settings current, List<PeerState> states) {
        reports.makeRoom(
                states.stream().map(PeerState::name).filter(Objects::nonNull).collect(Collectors.toSet()));
        Set<InetAddress> localAddresses = local.get();
        int port = current.config().listen().getPort();
        Set<InetAddress> others = new HashSet<>(swarm.get());
        others.removeAll(current.virtualAddresses());
        Predicate<InetSocketAddress> isLocal =
                address -> address.getPort() == port && localAddresses.contains(address.getAddress());
        Endpoint inSwarm = Endpoint.parse(own.get().nodeAddress(), port);
        others.remove(inSwarm == null ? null : inSwarm.address());
        Set<InetAddress> routers = new HashSet<>(host.masters());
        if (membership.list().entries().size() < 2) {
            // A MASTER that has lost its list hears nobody, and would believe that it is alone.
            routers.addAll(host.signers());
        }
        routers.addAll(current.unicastPeers());
        routers.removeAll(localAddresses);
        routers.removeAll(current.virtualAddresses());
        others.addAll(routers);
        updateMembers(current, connectedNames(states), routers);
        configuredPeers = ConfiguredPeers.of(current.config(), current.node(), membership.list(), others, isLocal);
    }

    private static Set<String> connectedNames(List<PeerState> states) {
        return states.stream()
                .filter(PeerState::connected)
                .map(PeerState::name)
                .filter(Objects::nonNull)
                .collect(Collectors.toSet());
    }

    private void updateMembers(Settings current, Set<String> connected, Set<InetAddress> routers) {
        Set<InetAddress> seeds = current.config().seeds().stream()
                .map(InetSocketAddress::getAddress)
                .collect(Collectors.toSet());
        MemberList before = membership.list();
        // After a loss of the state folder the channel refuses this host. Unless it signs, so does VRRP: two MASTERs.
        boolean missedSigning =
                before.signing() == MemberList.Signing.OFF && !host.signers().isEmpty();
        membership.round(
                new Membership.Surroundings(current.node(), connected, routers, seeds),
                host.follow(before),
                ClusterAdverts.signing(
                        current.config(), missedSigning ? before.atLeast(MemberList.Signing.STARTED) : before));
        host.initialAlertUrl().ifPresent(url -> membership.initialize(SettingKey.ALERTS, url.toString()));
        before.entries().stream()
                .filter(entry -> !entry.present())
                .map(Member::name)
                .forEach(reports::forget);
    }

    private void sendReport(String name) {
        try {
            // The answer to its report has carried this agent's. One exchange serves both.
            if (reportsDue.remove(name) || !reports.cameWithin(name, JUST_EXCHANGED)) {
                var _ = report(name, REPORT_TIMEOUT);
            }
            if (!membership.isKnownTo(name)
                    && ask(name, membership.offer(), REPORT_TIMEOUT)
                            instanceof PeerReply.Members(MemberList theirs, Set<String> tokenIds)) {
                merge(name, theirs, tokenIds);
            }
        } finally {
            reportsInFlight.remove(name);
            if (reportsDue.contains(name)) {
                wake.release();
            }
        }
    }

    /** News does not wait for the next round: a new unicast peer must get adverts before it becomes MASTER. */
    private void merge(String from, MemberList theirs, Set<String> tokenIds) {
        MemberList before = membership.list();
        MemberList after = membership.merge(from, theirs, tokenIds);
        if (!after.equals(before)) {
            wake.release();
        }
    }

    int configured() {
        return isOff() ? 0 : membership.list().members().size();
    }

    /** {@return whether the configuration has no channel} */
    public boolean isOff() {
        Settings current = settings;
        return current != null && !current.config().isOn();
    }

    @Override
    public Hosts hosts() {
        PeerChannel open = channel;
        List<PeerState> states = open == null ? List.of() : open.peers();
        Set<String> counted = new HashSet<>();
        Map<InetAddress, String> byAddress = new HashMap<>();
        for (PeerState state : states) {
            String name = state.name();
            if (name != null) {
                byAddress.merge(state.address().getAddress(), name, (old, _) -> state.connected() ? name : old);
            }
        }
        if (!isOff()) {
            membership.list().members().forEach(member -> counted.add(member.name()));
        }
        return new Hosts(isOff(), configured(), reports.all(), counted, byAddress);
    }

    @Override
    public Optional<AgentReport> report(String agent, Duration within) {
        return ask(agent, new PeerRequest.Report(own.get()), within) instanceof PeerReply.Report(AgentReport theirs)
                ? Optional.of(theirs)
                : Optional.empty();
    }

    @Override
    public PeerReply ask(String agent, PeerRequest request, Duration timeout) {
        PeerReply reply;
        try {
            reply = exchange(agent, request, timeout);
        } catch (RuntimeException e) {
            LOG.error("Peers: a request to {} failed", agent, e);
            reply = new PeerReply.NoAnswer("failed: " + e);
        }
        requests.count(PeerCodec.label(request), reply);
        return reply;
    }

    private PeerReply exchange(String agent, PeerRequest request, Duration timeout) {
        PeerChannel open = channel;
        if (open == null) {
            return new PeerReply.NoAnswer("the channel between the agents is not open");
        }
        return switch (open.ask(agent, PeerCodec.encode(request), timeout)) {
            case ChannelResponse.None(PeerRefusal reason, String detail) ->
                new PeerReply.NoAnswer(detail.isEmpty() ? reason.text() : reason.text() + ": " + detail);
            case ChannelResponse.Answer(String body) -> decodeReply(agent, body);
        };
    }

    private PeerReply decodeReply(String agent, String body) {
        PeerReply reply;
        try {
            reply = PeerCodec.reply(body);
        } catch (PeerCodec.UnreadableException e) {
            counters.count(e.refusal());
            return new PeerReply.NoAnswer(e.refusal().text() + ": " + e.getMessage());
        }
        if (reply instanceof PeerReply.Report(AgentReport theirs)) {
            if (!theirs.agent().equals(agent)) {
                counters.count(PeerRefusal.BAD_NAME);
                return new PeerReply.NoAnswer("it reported for another agent");
            }
            recordReport(theirs);
        }
        return reply;
    }

    private void recordReport(AgentReport report) {
        if (reports.recordReport(report)) {
            host.peerServingChanged();
        }
    }

    /** Sends this agent's report to all connected agents without waiting for the next round. Never blocks. */
    public void reportNow() {
        PeerChannel open = channel;
        if (open != null) {
            reportsDue.addAll(connectedNames(open.peers()));
            wake.release();
        }
    }

    /** Called on a thread of the channel. */
    private String answer(String from, String text) {
        PeerReply reply;
        try {
            PeerRequest request = PeerCodec.request(text);
            if (request instanceof PeerRequest.Report(AgentReport theirReport)) {
                if (!theirReport.agent().equals(from)) {
                    return PeerCodec.encode(refused(PeerRefusal.BAD_NAME, "a report for another agent"));
                }
                recordReport(theirReport);
            }
            if (request instanceof PeerRequest.Leaving || request instanceof PeerRequest.HandedOver) {
                reports.recordGoodbye(from, request instanceof PeerRequest.Leaving);
                return PeerCodec.encode(new PeerReply.Done(""));
            }
            if (request instanceof PeerRequest.BackInService) {
                reports.backInService(from);
                return PeerCodec.encode(new PeerReply.Done(""));
            }
            reply = answer(from, request);
        } catch (PeerCodec.UnreadableException e) {
            reply = refused(e.refusal(), String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("Peers: a request from {} failed", from, e);
            reply = new PeerReply.Refused("failed", "the request could not be carried out");
        }
        String answer = PeerCodec.encode(
                reply instanceof PeerReply.NoAnswer(String detail)
                        ? new PeerReply.Refused("no-answer", detail)
                        : reply);
        int bytes = answer.getBytes(StandardCharsets.UTF_8).length;
        return bytes <= PeerLimits.DEFAULT.frameBytes()
                ? answer
                : PeerCodec.encode(refused(PeerRefusal.TOO_LARGE, "the answer has " + bytes + " bytes"));
    }

    private PeerReply answer(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Members(MemberList theirs, Set<String> tokenIds) -> {
                merge(from, theirs, tokenIds);
                PeerRequest.Members merged = membership.offer();
                yield new PeerReply.Members(merged.mine(), merged.tokenIds());
            }
            case PeerRequest.Settings _ -> sharedSettings();
            case PeerRequest.Join join -> {
                PeerReply reply = membership.join(join);
                wake.release();
                yield reply;
            }
            default -> requestHandler.answer(from, request);
        };
    }

    private PeerReply sharedSettings() {
        try {
            return new PeerReply.Settings(
                    host.settings().text().lines().toList(), membership.list(), membership.running());
        } catch (ConfigException e) {
            return new PeerReply.Refused(
                    Code.CONFIGURATION_REFUSED.label(), "its file is invalid; run holdfast check there");
        }
    }

    private PeerReply refused(PeerRefusal refusal, String detail) {
        counters.count(refusal);
        return new PeerReply.Refused(refusal.label(), detail);
    }

    /** {@return the status of the channel and of the other agents} */
    public PeersStatus status() {
        PeerChannel open = channel;
        Settings current = settings;
        if (current == null || !current.config().isOn()) {
            return PeersStatus.OFF;
        }
        String currentFault = open == null ? fault : open.fault();
        ConfiguredPeers known = configuredPeers;
        return new PeersStatus(
                true,
                currentFault.isEmpty()
                        ? "listening at " + PeerStatusRows.text(current.config().listen())
                        : currentFault,
                known.configured(),
                PeerStatusRows.of(open == null ? List.of() : open.peers(), known, reports.all(), System.nanoTime()),
                requests.all(),
                counters.all().entrySet().stream()
                        .collect(Collectors.toMap(each -> each.getKey().label(), Map.Entry::getValue)),
                current.config().signAdverts() == HoldfastConfig.SignAdverts.AUTO
                        && membership.list().signing() != MemberList.Signing.REQUIRED);
    }

    private void closeChannel() {
        announce(new PeerRequest.Leaving());
        PeerChannel open = channel;
        channel = null;
        if (open != null) {
            open.close();
        }
    }

    /**
     * Tells the other agents that this host is going into maintenance, so they expect it back. Blocks for up to
     * {@link #GOODBYE_TIMEOUT}.
     */
    public void announceHandOver() {
        announce(new PeerRequest.HandedOver());
    }

    /** Takes {@link #announceHandOver} back. */
    public void announceBackInService() {
        announce(new PeerRequest.BackInService());
    }

    /** Sends the member list to the other agents now. Blocks for up to {@link #GOODBYE_TIMEOUT}. */
    public void announceMembers() {
        announce(membership.offer());
    }

    private void announce(PeerRequest announcement) {
        PeerChannel open = channel;
        if (open == null) {
            return;
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            connectedNames(open.peers())
                    .forEach(name -> threads.execute(() -> ask(name, announcement, GOODBYE_TIMEOUT)));
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        wake.release();
        closeChannel();
    }
}
