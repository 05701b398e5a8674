package dev.holdfast.agent.views;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.history.Recorder;
import dev.holdfast.agent.status.AgentStatus;
import dev.holdfast.agent.status.ClusterReport;
import dev.holdfast.agent.status.HostReport;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.agent.status.ReportCodec;
import dev.holdfast.agent.text.JsonCodec;
import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.InetAddress;
import java.net.InterfaceAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The views of the status that commands and pages read: of this agent alone, or together with the other agents. */
public final class StatusViews implements StatusPageFeed.Source {
    /** A status of this age still counts as current. */
    static final Duration FRESH = Duration.ofSeconds(1);

    private final Supplier<Optional<AgentStatus>> snapshots;
    private final Supplier<HoldfastConfig> config;
    private final Supplier<MemberList> members;
    private final Recorder history;
    private final ClusterStatusCollector collector;
    private final ClusterStatusCache cache = new ClusterStatusCache(this::collect);

    /** @param snapshots this agent's status; empty if its event loop does not answer */
    public StatusViews(
            Supplier<Optional<AgentStatus>> snapshots,
            Supplier<HoldfastConfig> config,
            Supplier<Peers> peers,
            Supplier<MemberList> members,
            Recorder history) {
        this.history = history;
        this.members = members;
        this.snapshots = snapshots;
        this.config = config;
        this.collector = new ClusterStatusCollector(
                (agent, request) -> peers.get().ask(agent, request, ClusterStatusCollector.TIMEOUT), history::knows);
    }

    /** This agent's status; empty if its event loop does not answer. */
    public Optional<AgentStatus> snapshot() {
        return snapshots.get();
    }

    @Override
    public Optional<HostReport> own() {
        return snapshot().map(this::report);
    }

    @Override
    public List<ClusterReport.Agent> others() {
        return all(FRESH).map(ClusterReport::others).orElse(List.of());
    }

    @Override
    public List<Event> history() {
        return history.events();
    }

    /** {@return the reports of all hosts; empty if this one's event loop does not answer} */
    public Optional<ClusterReport> all() {
        return all(Duration.ZERO);
    }

    Optional<ClusterReport> all(Duration maxAge) {
        return cache.get(maxAge);
    }

    /** Returns the problems between the hosts as last seen, without waiting; empty before the first comparison. */
    Optional<List<Finding>> betweenHosts() {
        return cache.latest().map(ClusterReport::betweenHosts);
    }

    private Optional<ClusterReport> collect() {
        return snapshot()
                .map(status -> ClusterReport.of(
                        Stream.concat(Stream.of(ClusterReport.Agent.here(report(status))), ask(status).stream())
                                .toList(),
                        Instant.now()));
    }

    private List<ClusterReport.Agent> ask(AgentStatus status) {
        return collector.gather(status.instances().size(), hosts(status)).stream()
                .map(this::withMaintenance)
                .toList();
    }

    private ClusterReport.Agent withMaintenance(ClusterReport.Agent agent) {
        boolean expected = agent.status() == null
                && members.get().entry(agent.node()).filter(Member::maintenance).isPresent();
        return expected
                ? ClusterReport.Agent.silent(
                        agent.address(),
                        agent.node(),
                        agent.error(),
                        ClusterReport.Silence.MAINTENANCE,
                        agent.answeredAt())
                : agent;
    }

    /** The known agents, and the hosts that only the priorities name and that nobody has forgotten. */
    private List<PeersStatus.Peer> hosts(AgentStatus status) {
        List<PeersStatus.Peer> known = status.peers().peers();
        Stream<PeersStatus.Peer> unknown = config.get().vrrp().nodes().stream()
                .filter(name -> status.peers().on()
                        && !name.equals(status.node())
                        && members.get().entry(name).isEmpty()
                        && known.stream().map(PeersStatus.Peer::name).noneMatch(name::equals))
                .sorted()
                .map(name -> new PeersStatus.Peer(name, "", false, false, null, false, "", "never heard"));
        return Stream.concat(known.stream(), unknown).toList();
    }

    /** Answers another agent. */
    public PeerReply answer(PeerRequest.Status request) {
        return own().map(status -> request.brief() ? ReportCodec.brief(status) : JsonCodec.write(status))
                .<PeerReply>map(status -> new PeerReply.Status(
                        new PeerReply.Document(status), Instant.now().getEpochSecond()))
                .orElseGet(() -> new PeerReply.NoAnswer("its event loop does not answer"));
    }

    private HostReport report(AgentStatus status) {
        List<InetAddress> own = ownAddresses();
        // A scope names an interface of this host, which means nothing to another one.
        List<String> addresses = own.stream()
                .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
                .toList();
        String swarmAddress = status.swarm()
                .map(healing -> healing.round().world().engine().snapshot())
                .map(SwarmSnapshot::nodeAddress)
                .orElse("");
        return HostReport.of(status, addresses, interfaces(config.get(), own, AdvertiseAddress.literal(swarmAddress)));
    }

    /** Virtual addresses are left out, because they move. */
    private List<InetAddress> ownAddresses() {
        Set<InetAddress> virtual = config.get().swarm().vips();
        return LocalAddresses.ofThisHost().current().stream()
                .filter(address -> !virtual.contains(address)
                        && !members.get().allows(address)
                        && !address.isLinkLocalAddress()
                        && !address.isLoopbackAddress())
                .sorted(Comparator.comparing(InetAddress::getHostAddress))
                .toList();
    }

    /** {@return the interfaces that VRRP or the Swarm use, with their own addresses} */
    private static Map<String, List<String>> interfaces(
            HoldfastConfig config, List<InetAddress> own, @Nullable InetAddress swarmAddress) {
        Set<String> used = new HashSet<>();
        for (InstanceConfig instance : config.vrrp().instances()) {
            used.add(instance.spec().interfaceName());
            instance.spec().addresses().forEach(vip -> used.add(instance.spec().deviceOf(vip)));
            instance.track().interfaces().forEach(tracked -> used.add(tracked.name()));
        }
        config.vrrp()
                .groups()
                .forEach(group -> group.track().interfaces().forEach(tracked -> used.add(tracked.name())));
        Map<String, List<String>> interfaces = new HashMap<>();
        try {
            for (NetworkInterface networkInterface :
                    NetworkInterface.networkInterfaces().toList()) {
                for (InterfaceAddress each : networkInterface.getInterfaceAddresses()) {
                    InetAddress address = each.getAddress();
                    if (own.contains(address)
                            && (used.contains(networkInterface.getName()) || address.equals(swarmAddress))) {
                        interfaces
                                .computeIfAbsent(networkInterface.getName(), _ -> new ArrayList<>())
                                .add(IpAddress.of(address.getAddress()) + "/" + each.getNetworkPrefixLength());
                    }
                }
            }
        } catch (SocketException e) {
            // The host has no interface with an address.
        }
        return interfaces;
    }
}
