package dev.holdfast.agent.cluster;

import dev.holdfast.agent.address.ServiceRouters;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.SharedSettings;
import dev.holdfast.agent.peers.ClusterAdverts;
import dev.holdfast.agent.peers.Membership;
import dev.holdfast.agent.peers.PeerMessenger;
import dev.holdfast.agent.vrrp.VrrpEngineApi;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.vrrp.engine.advert.NetworkScan;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Connects the member list to this host's VRRP engine and configuration. */
public final class ClusterHost implements PeerMessenger.ThisHost {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterHost.class);
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(5);

    private final VrrpEngineApi engine;
    private final Supplier<Path> file;
    private final Supplier<Optional<Reconciler>> healer;
    private final AddressFollower addresses;
    private final Membership membership;
    private HoldfastConfig config;
    private boolean maintenance;
    private MemberList followed = MemberList.EMPTY;
    private @Nullable EngineSpec running;

    /** @param file the configuration file */
    public ClusterHost(
            VrrpEngineApi engine,
            HoldfastConfig config,
            Supplier<Path> file,
            Supplier<Optional<Reconciler>> healer,
            AddressFollower addresses,
            Path stateDir) {
        this.addresses = addresses;
        this.engine = engine;
        this.config = config;
        this.file = file;
        this.healer = healer;
        this.membership = new Membership(() -> StateFolder.in(stateDir));
    }

    public Membership membership() {
        return membership;
    }

    /** Gives the engine a configuration, completed from the token and the member list. */
    public synchronized void apply(HoldfastConfig next, Duration timeout) {
        MemberList list = next.peers().isOn() ? membership.listFor(next.peers().secrets()) : MemberList.EMPTY;
        EngineSpec spec = next.peers().isOn()
                ? ClusterAdverts.engineSpec(next, list)
                : next.vrrp().engineSpec();
        List<InstanceSpec> ofServices =
                next.swarm().enabled() ? ServiceRouters.of(spec.instances(), list.allowed()) : List.of();
        EngineSpec all = new EngineSpec(
                Stream.concat(spec.instances().stream(), ofServices.stream()).toList(),
                spec.groups(),
                spec.startupDelay(),
                spec.linkDelays());
        VrrpEngineApi.await(engine.apply(all, trackedInstances(next)), timeout);
        addresses.applied(next, ofServices, list.allowed());
        config = next;
        followed = list;
        running = spec;
    }

    /** These wait for their trackers before they start. In maintenance all must, or an owner would take its address at once. */
    private Set<String> trackedInstances(HoldfastConfig next) {
        return maintenance
                ? next.vrrp().specs().stream().map(InstanceSpec::name).collect(Collectors.toSet())
                : next.vrrp().trackedInstances();
    }

    /** Keeps all routers in FAULT, or lets them take part again, and records that in the member list. */
    synchronized void setMaintenance(boolean on) {
        maintenance = on;
        addresses.setMaintenance(on);
        membership.setMaintenance(on);
        if (!on && running != null) {
            // After a hand-over, a router obeys any MASTER until its configuration is applied again.
            apply(config, ENGINE_TIMEOUT);
        }
    }

    /** After this, a change of members no longer reaches the engine. */
    public synchronized void stop() {
        running = null;
    }

    @Override
    public synchronized Member.Details follow(MemberList list) {
        List<InterfaceInfo> cards = List.of();
        try {
            if (running != null
                    && config.peers().isOn()
                    && !list.equals(followed)
                    && !(list.allowed().equals(followed.allowed())
                            && ClusterAdverts.engineSpec(config, list).equals(running))) {
                apply(config, ENGINE_TIMEOUT);
            }
            followed = list;
            Set<InetAddress> virtual =
                    ClusterAdverts.virtualAddresses(config.vrrp().specs());
            cards = NetworkScan.networkCards().stream()
                    .map(card -> new InterfaceInfo(
                            card.index(),
                            card.name(),
                            card.up(),
                            card.carrier(),
                            card.addresses().stream()
                                    .filter(own -> !list.allows(own.address().toInetAddress()))
                                    .filter(own ->
                                            !virtual.contains(own.address().toInetAddress()))
                                    .toList()))
                    .toList();
            addresses.setInterfaces(cards);
        } catch (EngineException | IllegalArgumentException e) {
            LOG.warn("Peers: the adverts can't follow the list of members: {}", e.getMessage());
        }
        List<InetAddress> more = new ArrayList<>();
        healer.get()
                .map(loop -> loop.world().engine().snapshot())
                .map(seen -> Endpoint.parse(seen.nodeAddress(), Endpoint.SWARM_PORT))
                .map(Endpoint::address)
                .ifPresent(more::add);
        // While an interface or Docker is down, the others must go on trying the addresses that they know.
        Set<IpAddress> local = cards.stream()
                .flatMap(card -> card.addresses().stream())
                .map(VipAddress::address)
                .collect(Collectors.toSet());
        boolean complete = hasAddresses(cards);
        list.entry(config.node()).stream()
                .flatMap(own -> own.details().addresses().stream())
                .map(IpAddress::parse)
                .filter(address -> !complete || local.contains(address))
                .forEach(address -> more.add(address.toInetAddress()));
        return ClusterAdverts.describe(
                config, cards, more, ClusterAdverts.signing(config.peers(), followed) != MemberList.Signing.OFF);
    }

    private boolean hasAddresses(List<InterfaceInfo> cards) {
        return config.vrrp().specs().stream()
                .allMatch(spec -> cards.stream()
                        .filter(card -> card.carrier() && card.name().equals(spec.interfaceName()))
                        .flatMap(card -> card.addresses().stream())
                        .anyMatch(own -> own.address().family() == spec.family()));
    }

    @Override
    public void peerServingChanged() {
        healer.get().ifPresent(Reconciler::wake);
    }

    @Override
    public Set<InetAddress> masters() {
        return heard(instance -> instance.masterAddress().filter(_ -> instance.state() == VrrpState.BACKUP));
    }

    @Override
    public synchronized Set<InetAddress> signers() {
        Set<String> withOwnKeys = config.vrrp().specs().stream()
                .filter(spec -> spec.hmac().isPresent())
                .map(InstanceSpec::name)
                .collect(Collectors.toSet());
        return heard(instance -> instance.lastSigner()
                .filter(_ -> !withOwnKeys.contains(instance.spec().name())));
    }

    private Set<InetAddress> heard(Function<InstanceStatus, Optional<IpAddress>> sender) {
        try {
            return VrrpEngineApi.await(engine.status(), ENGINE_TIMEOUT).stream()
                    .filter(instance -> !ServiceRouters.isOne(instance.spec().name()))
                    .flatMap(instance -> sender.apply(instance).stream()
                            .map(host -> onLink(host, instance.spec().interfaceName())))
                    .collect(Collectors.toSet());
        } catch (EngineException | IllegalArgumentException e) {
            // The engine stops, or the interface has just gone. The channel must go on.
            return Set.of();
        }
    }

    @Override
    public synchronized Optional<URI> initialAlertUrl() {
        return config.local().initialAlertUrl();
    }

    @Override
    public SharedSettings settings() throws ConfigException {
        return SharedSettings.read(file.get());
    }

    public static InetAddress onLink(IpAddress address, String interfaceName) {
        InetAddress plain = address.toInetAddress();
        return plain instanceof Inet6Address && plain.isLinkLocalAddress()
                ? InetAddress.ofLiteral(address + "%" + interfaceName)
                : plain;
    }
}
