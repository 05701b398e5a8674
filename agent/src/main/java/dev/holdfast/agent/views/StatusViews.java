package dev.holdfast.agent.views;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.status.ClusterProblems;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.agent.status.StatusJson;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.agent.track.LatestSwarmSnapshot;
import dev.holdfast.agent.whatif.WhatIfFacts;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.host.LocalAddresses;
import java.net.InetAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The views of the status that commands and pages read: of this agent alone, or together with the other agents. */
public final class StatusViews implements StatusPageFeed.Source, AutoCloseable {
    private static final Duration REFRESH_INTERVAL = Duration.ofSeconds(2);

    private final Supplier<Optional<AgentStatus>> snapshots;
    private final Supplier<HoldfastConfig> config;
    private final LatestSwarmSnapshot swarmPolls;
    private final Supplier<MemberList> members;
    private final ClusterStatusCollector collector;
    private final WhatIfFacts facts = new WhatIfFacts();
    private final Thread refresher = Thread.ofVirtual().name("whatif-facts").unstarted(this::refreshFacts);

    /** @param snapshots this agent's status; empty if its event loop does not answer */
    public StatusViews(
            Supplier<Optional<AgentStatus>> snapshots,
            Supplier<HoldfastConfig> config,
            LatestSwarmSnapshot swarmPolls,
            Supplier<Peers> peers,
            Supplier<MemberList> members) {
        this.members = members;
        this.snapshots = snapshots;
        this.config = config;
        this.swarmPolls = swarmPolls;
        this.collector = new ClusterStatusCollector(
                (agent, request) -> peers.get().ask(agent, request, ClusterStatusCollector.TIMEOUT));
    }

    /** Keeps the {@link WhatIfFacts} up to date, until {@link #close}. */
    public void start() {
        refresher.start();
    }

    @Override
    public void close() {
        refresher.interrupt();
    }

    /** This agent's status; empty if its event loop does not answer. */
    public Optional<AgentStatus> snapshot() {
        return snapshots.get();
    }

    @Override
    public Optional<ObjectNode> own() {
        return snapshot().map(this::json);
    }

    @Override
    public Optional<ObjectNode> all() {
        return snapshot()
                .map(status -> ClusterProblems.addTo(collector.gather(json(status), others(status)), Instant.now()));
    }

    /** The known agents, and the hosts that only the priorities name and that nobody has forgotten. */
    private List<PeersStatus.Peer> others(AgentStatus status) {
        List<PeersStatus.Peer> known = status.peers().peers();
        Stream<PeersStatus.Peer> unknown = config.get().vrrp().nodes().stream()
                .filter(name -> status.peers().on()
                        && !name.equals(status.node())
                        && members.get().entry(name).isEmpty()
                        && known.stream().map(PeersStatus.Peer::name).noneMatch(name::equals))
                .sorted()
                .map(name -> new PeersStatus.Peer(name, "", false, false, Optional.empty(), false, "", "never heard"));
        return Stream.concat(known.stream(), unknown).toList();
    }

    /** Answers another agent. */
    public PeerReply answer(PeerRequest.Status request) {
        return own().map(status -> request.brief() ? StatusJson.minimal(status) : status)
                .<PeerReply>map(status -> new PeerReply.Status(
                        new PeerReply.Document(status.toString()), Instant.now().getEpochSecond()))
                .orElseGet(() -> new PeerReply.NoAnswer("its event loop does not answer"));
    }

    /** The public status, with the addresses at which this agent can be asked. */
    private ObjectNode json(AgentStatus status) {
        ObjectNode node = StatusJson.of(status);
        ArrayNode addresses = node.putArray("addresses");
        List<InetAddress> own = ownAddresses();
        // A scope names an interface of this host, which means nothing to another one.
        own.forEach(address -> addresses.add(address.getHostAddress().replaceFirst("%.*", "")));
        facts.addTo(node, config.get(), own);
        return Printable.json(node);
    }

    private void refreshFacts() {
        try {
            while (true) {
                Thread.sleep(REFRESH_INTERVAL);
                facts.refresh(config.get().swarm(), swarmPolls.latest().orElse(null));
            }
        } catch (InterruptedException e) {
            // The agent is stopping.
        }
    }

    /** Virtual addresses are left out, because they move. */
    private List<InetAddress> ownAddresses() {
        Set<InetAddress> virtual = config.get().swarm().vips();
        return LocalAddresses.ofThisHost().current().stream()
                .filter(address ->
                        !virtual.contains(address) && !address.isLinkLocalAddress() && !address.isLoopbackAddress())
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .toList();
    }
}
