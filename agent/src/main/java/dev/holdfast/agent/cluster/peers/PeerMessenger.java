package dev.holdfast.agent.cluster.peers;

import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.HoldfastConfig.PeersConfig;
import dev.holdfast.peer.PeerChannel;
import dev.holdfast.peer.PeerChannel.ChannelResponse;
import dev.holdfast.peer.PeerChannel.PeerState;
import dev.holdfast.peer.PeerLimits;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.peer.RefusalLog.RefusalCounters;
import dev.holdfast.peer.net.SocketAddresses;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import java.net.InetAddress;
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
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the {@link PeerChannel} to the other agents, and sends requests over it. Self-healing uses it through the
 * {@link Peers} interface. Incoming messages go to the {@link PeerInbox}.
 *
 * <ol>
 *   <li>The first {@link #apply} with a cluster token starts a background thread, which opens the channel. Without a
 *       token there is no channel, and there are no peers.
 *   <li>The thread runs a round once a second, or earlier when it is woken. In a round, {@link PeerDiscovery} chooses
 *       the addresses to connect to, and {@link PeerHeartbeats} exchanges reports with the connected agents.
 *   <li>If a reload changes the agent's name, listen address or tokens, the thread replaces the channel.
 *   <li>{@link #close} announces the shutdown to the other agents, closes the channel and ends the thread.
 * </ol>
 *
 * <p>This class is thread-safe. Its lock serializes configuring, opening and closing. Requests and status queries do
 * not take that lock: they read the volatile fields once, and tolerate a missing or closed channel.
 */
public final class PeerMessenger implements Peers, AutoCloseable {
    /** The time between reports. */
    private static final Duration REPORT_INTERVAL = Duration.ofSeconds(1);

    /** How long the members have to reconnect after a token was removed from the configuration. */
    private static final Duration RECONNECT_GRACE_PERIOD = Duration.ofSeconds(15);

    /** The timeout for announcements. It is short, because shutdown waits for it. */
    private static final Duration ANNOUNCE_TIMEOUT = Duration.ofMillis(500);

    private static final Logger LOG = LoggerFactory.getLogger(PeerMessenger.class);

    private final Supplier<Heartbeat> localReport;
    private final Membership membership;
    private final RefusalCounters refusalCounts = new RefusalCounters();
    private final RequestCounts requestCounts = new RequestCounts();
    private final PeerReports reports = new PeerReports();

    private final PeerDiscovery discovery;
    private final PeerInbox inbox;
    private final PeerHeartbeats heartbeats;

    /** Releasing a permit starts the next round early. */
    private final Semaphore wakeUps = new Semaphore(0);

    /** The latest configuration, or null before the first {@link #apply}. */
    private volatile @Nullable PeerSettings settings;

    /** The open channel, or null if there is none. */
    private volatile @Nullable PeerChannel channel;

    /** Why the channel could not be created, or null. */
    private volatile @Nullable String openError;

    private volatile boolean closed;
    private @Nullable Thread thread;

    /** When the channel was opened. Only the background thread uses this field. */
    private long openedNanos;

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
            Supplier<Heartbeat> localReport,
            Supplier<Set<InetAddress>> hostAddresses,
            Supplier<Set<InetAddress>> swarmAddresses,
            Membership membership,
            LocalMember host) {
        this.localReport = localReport;
        this.membership = membership;
        this.discovery = new PeerDiscovery(localReport, hostAddresses, swarmAddresses, membership, reports, host);
        this.inbox = new PeerInbox(requestHandler, membership, reports, host, refusalCounts, wakeUps::release);
        this.heartbeats = new PeerHeartbeats(this, inbox, membership, reports, wakeUps::release);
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
        settings = new PeerSettings(node, config, List.copyOf(unicastPeers), Set.copyOf(virtualAddresses));
        if (thread == null && config.isEnabled()) {
            thread = Thread.ofPlatform().daemon().name("peers").start(this::run);
        }
        wakeUps.release();
    }

    private void run() {
        PeerSettings channelSettings = null;
        while (!closed) {
            // apply() stores the settings before it starts this thread.
            PeerSettings current = Objects.requireNonNull(settings);
            try {
                boolean needsNewChannel = channelSettings == null || !current.usesSameChannelAs(channelSettings);
                if (needsNewChannel) {
                    reopen(current);
                    channelSettings = current;
                }
                runRound(current);
            } catch (RuntimeException e) {
                LOG.error("Peers: failed to update the peers; retrying", e);
            }
            try {
                boolean wokenEarly = wakeUps.tryAcquire(REPORT_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
                if (wokenEarly) {
                    wakeUps.drainPermits();
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                return;
            }
        }
    }

    private synchronized void reopen(PeerSettings current) {
        closeChannel();
        if (closed || !current.config().isEnabled()) {
            discovery.clearAddresses();
            return;
        }
        try {
            PeerChannel newChannel = new PeerChannel(
                    current.node(),
                    current.config().listen(),
                    current.config().secrets(),
                    inbox::handleMessage,
                    refusalCounts,
                    PeerLimits.DEFAULT);
            // Exchange reports as soon as a peer connects, because a host that has just started only gets its VIP back
            // after it has reported.
            newChannel.setConnectListener(wakeUps::release);
            membership.open(current.cluster());
            channel = newChannel;
            openedNanos = System.nanoTime();
            // Add this host to the member list before listening, so that a joining host never gets a list without it.
            runRound(current);
            newChannel.start();
            openError = null;
        } catch (GeneralSecurityException e) {
            openError = "cannot open the peer channel: " + e.getMessage();
            LOG.error("Peers: {}", openError);
        }
    }

    /** Runs discovery if it is due, and starts an exchange with each connected agent that needs one. */
    private void runRound(PeerSettings current) {
        PeerChannel openChannel = channel;
        if (openChannel == null) {
            return;
        }
        List<PeerState> states = openChannel.peers();
        boolean membersHadTimeToReconnect = System.nanoTime() - openedNanos > RECONNECT_GRACE_PERIOD.toNanos();
        if (membersHadTimeToReconnect) {
            rebuildMembersIfTokenRetired();
        }
        // Start the heartbeats first, because discovery may block on the disk, and a failover may be waiting for a
        // report.
        heartbeats.startDueExchanges(PeerState.connectedNames(states));
        discovery.runIfDue(current, openChannel, states);
    }

    /** After a token was removed from the configuration, drops the members that have not reconnected since. */
    private void rebuildMembersIfTokenRetired() {
        boolean rebuilt = membership.rebuildIfTokenRetired();
        if (rebuilt) {
            for (KnownPeers.Peer peer : reports.snapshot()) {
                if (!membership.list().hasMember(peer.name())) {
                    reports.forget(peer.name());
                }
            }
        }
    }

    int clusterSize() {
        return isDisabled() ? 0 : membership.list().members().size();
    }

    /** Returns whether the channel is disabled because the configuration has no token. */
    public boolean isDisabled() {
        PeerSettings current = settings;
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
    public Optional<Heartbeat> report(String agent, Duration timeout) {
        PeerReply reply = ask(agent, new PeerRequest.Report(localReport.get()), timeout);
        return reply instanceof PeerReply.Report(Heartbeat report) ? Optional.of(report) : Optional.empty();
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
        requestCounts.increment(PeerCodec.metricLabel(request), reply);
        return reply;
    }

    private PeerReply exchange(String agent, PeerRequest request, Duration timeout) {
        PeerChannel openChannel = channel;
        if (openChannel == null) {
            return new PeerReply.NoAnswer("the peer channel is not open");
        }
        return switch (openChannel.request(agent, PeerCodec.encode(request), timeout)) {
            case ChannelResponse.Failure(PeerRefusal reason, Optional<String> detail) ->
                new PeerReply.NoAnswer(reason.explain(detail));
            case ChannelResponse.Success(String body) -> inbox.handleReply(agent, body);
        };
    }

    /** Sends this agent's report to all connected agents without waiting for the next round. Never blocks. */
    public void reportNow() {
        PeerChannel openChannel = channel;
        if (openChannel != null) {
            heartbeats.reportNow(PeerState.connectedNames(openChannel.peers()));
        }
    }

    /** Returns the state of the channel and of the other agents, for {@code holdfast status}. */
    public PeersStatus status() {
        PeerChannel openChannel = channel;
        PeerSettings current = settings;
        if (current == null || !current.config().isEnabled()) {
            return PeersStatus.OFF;
        }
        Optional<String> error = openChannel == null ? Optional.ofNullable(openError) : openChannel.listenError();
        String listenAddress = SocketAddresses.format(current.config().listen());
        PeerAddresses addresses = discovery.addresses();
        Map<String, Long> refusalsByLabel = refusalCounts.snapshot().entrySet().stream()
                .collect(Collectors.toMap(entry -> entry.getKey().label(), Map.Entry::getValue));
        boolean signingPending = current.config().signAdvertisements() == HoldfastConfig.SignAdvertisements.AUTO
                && membership.list().signing() != MemberList.Signing.REQUIRED;
        List<PeerState> states = openChannel == null ? List.of() : openChannel.peers();
        Map<String, List<String>> duplicateNames = new HashMap<>();
        if (openChannel != null) {
            openChannel
                    .duplicateNames()
                    .forEach((name, hosts) -> duplicateNames.put(
                            name,
                            hosts.stream()
                                    .map(InetAddress::getHostAddress)
                                    .sorted()
                                    .toList()));
        }
        return new PeersStatus(
                /* enabled= */ true,
                error.orElse("listening on " + listenAddress),
                addresses.clusterSize(),
                PeerStatusRows.of(states, addresses, reports.snapshot(), System.nanoTime()),
                requestCounts.snapshot(),
                refusalsByLabel,
                duplicateNames,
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
     * Notifies the other agents that this host has handed over its VIPs on purpose, so that they treat an outage as
     * planned. Blocks for up to {@link #ANNOUNCE_TIMEOUT}.
     */
    public void announceHandover() {
        announce(new PeerRequest.HandedOver());
    }

    /** Notifies the other agents that the planned outage of {@link #announceHandover} is over. */
    public void announceBackInService() {
        announce(new PeerRequest.BackInService());
    }

    /** Sends the member list to the other agents now. Blocks for up to {@link #ANNOUNCE_TIMEOUT}. */
    public void announceMembers() {
        announce(membership.toSyncRequest());
    }

    /** Sends a request to all connected agents in parallel, and waits for their replies or timeouts. */
    private void announce(PeerRequest announcement) {
        PeerChannel openChannel = channel;
        if (openChannel == null) {
            return;
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            PeerState.connectedNames(openChannel.peers())
                    .forEach(name -> threads.execute(() -> ask(name, announcement, ANNOUNCE_TIMEOUT)));
        }
    }

    @Override
    public synchronized void close() {
        closed = true;
        wakeUps.release();
        closeChannel();
        membership.close();
    }
}
