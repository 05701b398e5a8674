package dev.holdfast.agent.cluster.peers;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.world.KnownPeers;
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
 * Runs the protocol between agents on top of a {@link PeerChannel}. A background thread discovers the other
 * agents, exchanges an {@link AgentReport} with each of them once a second, and synchronizes the
 * {@link MemberList}. Healing sends its own requests through the {@link Peers} interface.
 *
 * <p>Without a cluster token the channel is never opened, and there are no peers.
 */
public final class PeerMessenger implements Peers, AutoCloseable {
    /** The time between reports. */
    public static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    /** An exchange carries both agents' reports, so none is started if the peer's report is younger than this. */
    private static final Duration FRESH_REPORT_AGE = Duration.ofMillis(900);

    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);

    /**
     * While nothing changes, discovery runs only every few rounds. It lists all network interfaces, and a Docker
     * host has one for each container.
     */
    private static final int STABLE_ROUNDS_PER_DISCOVERY = 5;

    /** How long the members have to reconnect after a token was retired. */
    private static final Duration RENEWAL_DELAY = Duration.ofSeconds(15);

    /** The timeout for announcements. It is short, because shutdown waits for it. */
    private static final Duration ANNOUNCE_TIMEOUT = Duration.ofMillis(500);

    private static final PeerReply ACKNOWLEDGED = new PeerReply.Done("");
    private static final Logger LOG = LoggerFactory.getLogger(PeerMessenger.class);

    private final PeerRequestHandler requestHandler;
    private final Supplier<AgentReport> localReport;
    private final Supplier<Set<InetAddress>> hostAddresses;
    private final Supplier<Set<InetAddress>> swarmAddresses;
    private final Membership membership;
    private final LocalMember host;
    private final RefusalCounters counters = new RefusalCounters();
    private final RequestCounts requests = new RequestCounts();
    private final PeerReports reports = new PeerReports();

    private final Set<String> reportsInFlight = ConcurrentHashMap.newKeySet();
    private final Set<String> reportsDue = ConcurrentHashMap.newKeySet();
    private final Semaphore wakeUps = new Semaphore(0);
    private volatile @Nullable Settings settings;
    private volatile @Nullable PeerChannel channel;
    private volatile PeerAddresses peerAddresses = PeerAddresses.EMPTY;

    private volatile @Nullable String openError;
    private volatile boolean closed;
    private @Nullable Thread thread;
    private @Nullable DiscoveryInputs lastDiscoveryInputs;
    private long stableRounds;
    private long openedNanos;

    /** The messenger's access to this host's VRRP engine and configuration. */
    public interface LocalMember {
        /** Applies the member list to the VRRP instances, and returns this host's up-to-date entry. */
        Member.Details applyMemberList(MemberList list);

        /** Called when another agent reports a change in its containers, its routers or its probes. */
        default void onPeerAddressReportChanged() {}

        /** Returns the addresses of the current MASTERs of the instances in which this host is BACKUP. */
        Set<InetAddress> masters();

        /** Returns the latest senders of adverts that were signed with the cluster's token. */
        Set<InetAddress> signers();

        /** Returns the alert URL to use if the cluster has none yet. */
        Optional<URI> initialAlertUrl();

        /** Returns the part of the configuration that a joining host copies. */
        SharedSettings sharedSettings() throws ConfigException;
    }

    /** The arguments of the latest {@link #apply}. */
    private record Settings(
            String node, PeersConfig config, List<InetAddress> unicastPeers, Set<InetAddress> virtualAddresses) {
        boolean usesSameChannelAs(Settings other) {
            return node.equals(other.node)
                    && config.listen().equals(other.config.listen())
                    && config.secrets().equals(other.config.secrets());
        }
    }

    /** The state that is cheap to read in each round. A change in it triggers discovery. */
    private record DiscoveryInputs(Settings settings, MemberList list, List<PeerState> peers) {
        boolean isFullyConnected() {
            return !peers.isEmpty() && peers.stream().allMatch(PeerState::connected);
        }
    }

    /**
     * Creates a messenger that is idle until the first {@link #apply}.
     *
     * @param requestHandler handles the requests that are not about membership; see {@link PeerRequestRouter}
     * @param localReport supplies this agent's current report
     * @param hostAddresses supplies this host's addresses
     * @param swarmAddresses supplies the addresses of the Swarm's nodes; see {@link SwarmAddresses}
     */
    public PeerMessenger(
            PeerRequestHandler requestHandler,
            Supplier<AgentReport> localReport,
            Supplier<Set<InetAddress>> hostAddresses,
            Supplier<Set<InetAddress>> swarmAddresses,
            Membership membership,
            LocalMember host) {
        this.requestHandler = requestHandler;
        this.localReport = localReport;
        this.hostAddresses = hostAddresses;
        this.swarmAddresses = swarmAddresses;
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
        if (thread == null && config.isEnabled()) {
            thread = Thread.ofPlatform().daemon().name("peers").start(this::run);
        }
        wakeUps.release();
    }

    private void run() {
        Settings applied = null;
        while (!closed) {
            Settings current = settings;
            try {
                if (current != null && (applied == null || !current.usesSameChannelAs(applied))) {
                    reopen(current);
                    applied = current;
                }
                if (current != null) {
                    runRound(current);
                }
            } catch (RuntimeException e) {
                LOG.error("Peers: a round failed; trying again", e);
            }
            try {
                if (wakeUps.tryAcquire(REPORT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS)) {
                    wakeUps.drainPermits();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private synchronized void reopen(Settings current) {
        closeChannel();
        if (closed || !current.config().isEnabled()) {
            peerAddresses = PeerAddresses.EMPTY;
            return;
        }
        try {
            PeerChannel newChannel = new PeerChannel(
                    current.node(),
                    current.config().listen(),
                    current.config().secrets(),
                    this::handleMessage,
                    counters,
                    PeerLimits.DEFAULT);
            membership.open(current.config().secrets());
            channel = newChannel;
            openedNanos = System.nanoTime();
            // Add this host to the member list before listening, so that a joining host never gets a list without it.
            runRound(current);
            newChannel.start();
            openError = null;
        } catch (GeneralSecurityException e) {
            openError = "the channel can't be opened: " + e.getMessage();
            LOG.error("Peers: {}", openError);
        }
    }

    /** Runs discovery if it is due, and starts an exchange with each connected agent that needs one. */
    private void runRound(Settings current) {
        PeerChannel openChannel = channel;
        if (openChannel == null) {
            return;
        }
        List<PeerState> states = openChannel.peers();
        if (System.nanoTime() - openedNanos > RENEWAL_DELAY.toNanos() && membership.renewIfTokenRetired()) {
            reports.snapshot().stream()
                    .map(KnownPeers.Peer::name)
                    .filter(name -> !membership.list().hasMember(name))
                    .forEach(reports::forget);
        }
        DiscoveryInputs inputs = new DiscoveryInputs(current, membership.list(), states);
        boolean stable = inputs.isFullyConnected() && inputs.equals(lastDiscoveryInputs);
        if (!stable || ++stableRounds % STABLE_ROUNDS_PER_DISCOVERY == 0) {
            discoverPeers(current, states);
            openChannel.connect(peerAddresses.allAddresses());
            lastDiscoveryInputs = inputs;
        }
        connectedNames(states).stream()
                .filter(name -> reportsDue.contains(name)
                        || !reports.hasReportWithin(name, FRESH_REPORT_AGE)
                        || !membership.isInSyncWith(name))
                .filter(reportsInFlight::add)
                .forEach(name -> Thread.startVirtualThread(() -> syncWith(name)));
    }

    /** Updates the members and the addresses to connect to, from the interfaces, the routers and the Swarm. */
    private void discoverPeers(Settings current, List<PeerState> states) {
        reports.evictUnexpectedIfFull(
                states.stream().map(PeerState::name).flatMap(Optional::stream).collect(Collectors.toSet()));
        Set<InetAddress> localAddresses = hostAddresses.get();
        int port = current.config().listen().getPort();
        Set<InetAddress> candidates = new HashSet<>(swarmAddresses.get());
        candidates.removeAll(current.virtualAddresses());
        Predicate<InetSocketAddress> isLocal =
                address -> address.getPort() == port && localAddresses.contains(address.getAddress());
        Endpoint.parse(localReport.get().swarm().nodeAddress(), port)
                .flatMap(Endpoint::address)
                .ifPresent(candidates::remove);
        Set<InetAddress> routers = findOtherRouters(current, localAddresses);
        candidates.addAll(routers);
        updateMembers(current, connectedNames(states), routers);
        peerAddresses = PeerAddresses.of(current.config(), current.node(), membership.list(), candidates, isLocal);
    }

    /** Returns the other hosts that are known to take part in VRRP. */
    private Set<InetAddress> findOtherRouters(Settings current, Set<InetAddress> localAddresses) {
        Set<InetAddress> routers = new HashSet<>(host.masters());
        if (membership.list().entries().size() < 2) {
            // A MASTER that has lost its member list knows no other MASTER, so signed adverts are its only lead.
            routers.addAll(host.signers());
        }
        routers.addAll(current.unicastPeers());
        routers.removeAll(localAddresses);
        routers.removeAll(current.virtualAddresses());
        return routers;
    }

    private static Set<String> connectedNames(List<PeerState> states) {
        return states.stream()
                .filter(PeerState::connected)
                .map(PeerState::name)
                .flatMap(Optional::stream)
                .collect(Collectors.toSet());
    }

    private void updateMembers(Settings current, Set<String> connected, Set<InetAddress> routers) {
        Set<InetAddress> seeds = current.config().seeds().stream()
                .map(InetSocketAddress::getAddress)
                .collect(Collectors.toSet());
        MemberList before = membership.list();
        // A host that has lost its state folder no longer knows that the cluster signs adverts. It must resume
        // signing, or the other hosts would reject its adverts and there would be two MASTERs.
        boolean missedSigning =
                before.signing() == MemberList.Signing.OFF && !host.signers().isEmpty();
        membership.updateLocalEntry(
                new Membership.NetworkView(current.node(), connected, routers, seeds),
                host.applyMemberList(before),
                ClusterAdverts.signingStage(
                        current.config(),
                        missedSigning ? before.advanceSigningTo(MemberList.Signing.STARTED) : before));
        host.initialAlertUrl().ifPresent(url -> membership.setIfAbsent(SettingKey.ALERTS, url.toString()));
        before.entries().stream()
                .filter(entry -> !entry.isMember())
                .map(Member::name)
                .forEach(reports::forget);
    }

    /** Exchanges reports with an agent if that is due, and member lists if they differ. */
    private void syncWith(String name) {
        try {
            if (reportsDue.remove(name) || !reports.hasReportWithin(name, FRESH_REPORT_AGE)) {
                var _ = report(name, REPORT_TIMEOUT);
            }
            if (!membership.isInSyncWith(name)
                    && ask(name, membership.toSyncRequest(), REPORT_TIMEOUT)
                            instanceof PeerReply.Members(MemberList remoteList, Set<String> tokenIds)) {
                merge(name, remoteList, tokenIds);
            }
        } finally {
            reportsInFlight.remove(name);
            if (reportsDue.contains(name)) {
                wakeUps.release();
            }
        }
    }

    /**
     * Merges an agent's member list. A change starts the next round immediately, because a new unicast peer must
     * receive adverts before it times out and becomes MASTER.
     */
    private void merge(String from, MemberList remoteList, Set<String> tokenIds) {
        MemberList before = membership.list();
        MemberList after = membership.merge(from, remoteList, tokenIds);
        if (!after.equals(before)) {
            wakeUps.release();
        }
    }

    int clusterSize() {
        return isDisabled() ? 0 : membership.list().members().size();
    }

    /** Returns whether the channel is disabled because the configuration has no token. */
    public boolean isDisabled() {
        Settings current = settings;
        return current != null && !current.config().isEnabled();
    }

    @Override
    public KnownPeers hosts() {
        PeerChannel openChannel = channel;
        List<PeerState> states = openChannel == null ? List.of() : openChannel.peers();
        Set<String> memberNames = new HashSet<>();
        Map<InetAddress, String> byAddress = new HashMap<>();
        for (PeerState state : states) {
            InetAddress address = state.address().getAddress();
            // If several agents share an IP address, a connected one takes precedence.
            if (state.connected() || !byAddress.containsKey(address)) {
                state.name().ifPresent(name -> byAddress.put(address, name));
            }
        }
        if (!isDisabled()) {
            membership.list().members().forEach(member -> memberNames.add(member.name()));
        }
        return new KnownPeers(isDisabled(), clusterSize(), reports.snapshot(), memberNames, byAddress);
    }

    @Override
    public Optional<AgentReport> report(String agent, Duration timeout) {
        PeerReply reply = ask(agent, new PeerRequest.Report(localReport.get()), timeout);
        return reply instanceof PeerReply.Report(AgentReport report) ? Optional.of(report) : Optional.empty();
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
        requests.increment(PeerCodec.metricLabel(request), reply);
        return reply;
    }

    private PeerReply exchange(String agent, PeerRequest request, Duration timeout) {
        PeerChannel openChannel = channel;
        if (openChannel == null) {
            return new PeerReply.NoAnswer("the channel between the agents is not open");
        }
        return switch (openChannel.request(agent, PeerCodec.encode(request), timeout)) {
            case ChannelResponse.Failure(PeerRefusal reason, String detail) ->
                new PeerReply.NoAnswer(detail.isEmpty() ? reason.text() : reason.text() + ": " + detail);
            case ChannelResponse.Success(String body) -> decodeReply(agent, body);
        };
    }

    private PeerReply decodeReply(String agent, String body) {
        PeerReply reply;
        try {
            reply = PeerCodec.decodeReply(body);
        } catch (PeerCodec.DecodeException e) {
            counters.increment(e.refusal());
            return new PeerReply.NoAnswer(e.refusal().text() + ": " + e.getMessage());
        }
        if (reply instanceof PeerReply.Report(AgentReport report)) {
            if (!report.agent().equals(agent)) {
                counters.increment(PeerRefusal.BAD_NAME);
                return new PeerReply.NoAnswer("it reported for another agent");
            }
            recordReport(report);
        }
        return reply;
    }

    private void recordReport(AgentReport report) {
        if (reports.recordReport(report)) {
            host.onPeerAddressReportChanged();
        }
    }

    /** Sends this agent's report to all connected agents without waiting for the next round. Never blocks. */
    public void reportNow() {
        PeerChannel openChannel = channel;
        if (openChannel != null) {
            reportsDue.addAll(connectedNames(openChannel.peers()));
            wakeUps.release();
        }
    }

    /** Decodes and handles an incoming request, and encodes the reply. Runs on a thread of the channel. */
    private String handleMessage(String from, String text) {
        PeerReply reply;
        try {
            reply = handleRequest(from, PeerCodec.decodeRequest(text));
        } catch (PeerCodec.DecodeException e) {
            reply = refuse(e.refusal(), String.valueOf(e.getMessage()));
        } catch (RuntimeException e) {
            LOG.error("Peers: a request from {} failed", from, e);
            reply = new PeerReply.Refused("failed", "the request could not be carried out");
        }
        if (reply instanceof PeerReply.NoAnswer(String detail)) {
            reply = new PeerReply.Refused("no-answer", detail);
        }
        String encoded = PeerCodec.encode(reply);
        int bytes = encoded.getBytes(StandardCharsets.UTF_8).length;
        if (bytes > PeerLimits.DEFAULT.maxFrameBytes()) {
            return PeerCodec.encode(refuse(PeerRefusal.TOO_LARGE, "the answer has " + bytes + " bytes"));
        }
        return encoded;
    }

    private PeerReply handleRequest(String from, PeerRequest request) {
        return switch (request) {
            case PeerRequest.Report(AgentReport report) -> {
                if (!report.agent().equals(from)) {
                    yield refuse(PeerRefusal.BAD_NAME, "a report for another agent");
                }
                recordReport(report);
                yield requestHandler.handle(from, request);
            }
            case PeerRequest.Leaving _ -> {
                reports.recordShutdown(from);
                yield ACKNOWLEDGED;
            }
            case PeerRequest.HandedOver _ -> {
                reports.recordHandOver(from);
                yield ACKNOWLEDGED;
            }
            case PeerRequest.BackInService _ -> {
                reports.recordBackInService(from);
                yield ACKNOWLEDGED;
            }
            case PeerRequest.Members(MemberList remoteList, Set<String> tokenIds) -> {
                merge(from, remoteList, tokenIds);
                PeerRequest.Members merged = membership.toSyncRequest();
                yield new PeerReply.Members(merged.members(), merged.tokenIds());
            }
            case PeerRequest.Settings _ -> sharedSettings();
            case PeerRequest.Join join -> {
                PeerReply reply = membership.join(join);
                wakeUps.release();
                yield reply;
            }
            default -> requestHandler.handle(from, request);
        };
    }

    private PeerReply sharedSettings() {
        try {
            return new PeerReply.Settings(
                    host.sharedSettings().toHocon().lines().toList(), membership.list(), membership.runningAgents());
        } catch (ConfigException e) {
            return new PeerReply.Refused(
                    FindingCode.CONFIGURATION_REFUSED.label(), "its file is invalid; run holdfast check there");
        }
    }

    private PeerReply refuse(PeerRefusal refusal, String detail) {
        counters.increment(refusal);
        return new PeerReply.Refused(refusal.label(), detail);
    }

    /** Returns the state of the channel and of the other agents, for {@code holdfast status}. */
    public PeersStatus status() {
        PeerChannel openChannel = channel;
        Settings current = settings;
        if (current == null || !current.config().isEnabled()) {
            return PeersStatus.OFF;
        }
        Optional<String> error = openChannel == null ? Optional.ofNullable(openError) : openChannel.listenError();
        String listenAddress = PeerStatusRows.formatAddress(current.config().listen());
        PeerAddresses addresses = peerAddresses;
        Map<String, Long> refusalsByLabel = counters.snapshot().entrySet().stream()
                .collect(Collectors.toMap(entry -> entry.getKey().label(), Map.Entry::getValue));
        boolean signingPending = current.config().signAdverts() == HoldfastConfig.SignAdverts.AUTO
                && membership.list().signing() != MemberList.Signing.REQUIRED;
        List<PeerState> states = openChannel == null ? List.of() : openChannel.peers();
        return new PeersStatus(
                true,
                error.orElse("listening at " + listenAddress),
                addresses.clusterSize(),
                PeerStatusRows.of(states, addresses, reports.snapshot(), System.nanoTime()),
                requests.snapshot(),
                refusalsByLabel,
                signingPending);
    }

    private void closeChannel() {
        announce(new PeerRequest.Leaving());
        PeerChannel openChannel = channel;
        channel = null;
        if (openChannel != null) {
            openChannel.close();
        }
    }

    /**
     * Notifies the other agents that this host has handed its addresses over on purpose, so that they treat an
     * outage as planned. Blocks for up to {@link #ANNOUNCE_TIMEOUT}.
     */
    public void announceHandOver() {
        announce(new PeerRequest.HandedOver());
    }

    /** Notifies the other agents that the planned outage of {@link #announceHandOver} is over. */
    public void announceBackInService() {
        announce(new PeerRequest.BackInService());
    }

    /** Sends the member list to the other agents now. Blocks for up to {@link #ANNOUNCE_TIMEOUT}. */
    public void announceMembers() {
        announce(membership.toSyncRequest());
    }

    private void announce(PeerRequest announcement) {
        PeerChannel openChannel = channel;
        if (openChannel == null) {
            return;
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            connectedNames(openChannel.peers())
                    .forEach(name -> threads.execute(() -> ask(name, announcement, ANNOUNCE_TIMEOUT)));
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        wakeUps.release();
        closeChannel();
    }
}
