package dev.holdfast.agent;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.status.ClusterProblems;
import dev.holdfast.agent.status.StatusJson;
import dev.holdfast.agent.track.LatestSwarmSnapshot;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/** The views of the status that commands, pages and healing read: of this agent alone, or together with the other agents. */
final class StatusViews implements StatusPageFeed.Source, HttpStatusProbe.Source, AutoCloseable {
    /** The timeout for another agent's answer. */
    static final Duration PEER_TIMEOUT = Duration.ofSeconds(2);

    /** How often other agents are asked for the hosts that they know. */
    private static final Duration HOST_REFRESH_INTERVAL = Duration.ofSeconds(10);

    /** The interval while no other host is known. */
    private static final Duration FIRST_HOST_REFRESH_INTERVAL = Duration.ofSeconds(2);

    private static final int MAX_ADDRESSES_PER_NAME = 2;

    private final Supplier<Optional<AgentStatus>> snapshots;
    private final Supplier<HoldfastConfig> config;
    private final LatestSwarmSnapshot swarmPolls;
    private final AgentDiscovery discovery;
    private final Lazy<KnownHosts> hosts;
    private final WhatIfFacts facts = new WhatIfFacts();
    private final Thread hostRefresher = Thread.ofVirtual().name("host-news").unstarted(this::refreshHosts);

    /** @param snapshots this agent's status; empty if its event loop does not answer */
    StatusViews(
            Supplier<Optional<AgentStatus>> snapshots,
            Supplier<HoldfastConfig> config,
            LatestSwarmSnapshot swarmPolls,
            Path stateDir) {
        this.snapshots = snapshots;
        this.config = config;
        this.swarmPolls = swarmPolls;
        this.discovery = new AgentDiscovery(
                LocalAddresses.ofThisHost()::current,
                swarmPolls::latest,
                () -> config.get().peers().agents().stream()
                        .map(InetSocketAddress::getAddress)
                        .toList());
        this.hosts = new Lazy<>(() -> new KnownHosts(StateFolder.in(stateDir), KnownHosts::isInOwnNetwork));
    }

    /** Keeps the {@link KnownHosts} and the {@link WhatIfFacts} up to date, until {@link #close}. */
    void start() {
        hostRefresher.start();
    }

    @Override
    public void close() {
        hostRefresher.interrupt();
    }

    KnownHosts hosts() {
        return hosts.get();
    }

    /** This agent's status; empty if its event loop does not answer. */
    Optional<AgentStatus> snapshot() {
        return snapshots.get();
    }

    @Override
    public Optional<ObjectNode> own() {
        return snapshot().map(this::json);
    }

    /** For display: includes all hosts that were ever known. */
    @Override
    public Optional<ObjectNode> all() throws InterruptedException {
        AgentStatus status = snapshot().orElse(null);
        if (status == null) {
            return Optional.empty();
        }
        Set<InetAddress> known = new LinkedHashSet<>(discovery.addresses(status, List.of()));
        known.addAll(hosts().addresses());
        known.removeAll(discovery.local(status));
        ObjectNode all = new ClusterStatusCollector(PEER_TIMEOUT).gather(json(status), List.copyOf(known), port());
        hosts().describeSilent(all, config.get().vrrp().nodes());
        return Optional.of(ClusterProblems.addTo(all, Instant.now()));
    }

    /** The status of all agents, without {@link KnownHosts}. An empty object if the event loop does not answer. */
    @Override
    public ObjectNode ask(List<InetAddress> extraAddresses) throws InterruptedException {
        AgentStatus status = snapshot().orElse(null);
        return status == null
                ? JsonNodeFactory.instance.objectNode()
                : new ClusterStatusCollector(PEER_TIMEOUT, ClusterStatusCollector.HEALING_BUDGET)
                        .gather(json(status), discovery.addresses(status, extraAddresses), port());
    }

    @Override
    public List<InetAddress> addressesOf(String hostname) {
        return hosts().addresses().stream()
                .filter(address -> !hostname.isEmpty()
                        && shortName(hosts().name(address.getHostAddress())).equalsIgnoreCase(shortName(hostname)))
                .limit(MAX_ADDRESSES_PER_NAME)
                .toList();
    }

    private static String shortName(String hostname) {
        return hostname.replaceFirst("\\..*", "");
    }

    /** The public status, with the addresses at which this agent can be asked. */
    private ObjectNode json(AgentStatus status) {
        ObjectNode node = StatusJson.of(status);
        ArrayNode addresses = node.putArray("addresses");
        List<InetAddress> own = discovery.own(status);
        // A scope names an interface of this host, which means nothing to another one.
        own.forEach(address -> addresses.add(address.getHostAddress().replaceFirst("%.*", "")));
        facts.addTo(node, config.get(), own);
        return node;
    }

    private void refreshHosts() {
        try {
            while (true) {
                Thread.sleep(hosts().addresses().isEmpty() ? FIRST_HOST_REFRESH_INTERVAL : HOST_REFRESH_INTERVAL);
                facts.refresh(config.get().swarm(), swarmPolls.latest().orElse(null));
                discovery.swarmNodes().forEach(hosts()::addSwarmNode);
                snapshot()
                        .map(status -> discovery.addresses(status, AgentDiscovery.refusedSenders(status)))
                        .ifPresent(agents -> hosts().ask(agents, config.get().node(), port()));
            }
        } catch (InterruptedException e) {
            // The agent is stopping.
        }
    }

    private int port() {
        return config.get().http().listen().getPort();
    }
}
