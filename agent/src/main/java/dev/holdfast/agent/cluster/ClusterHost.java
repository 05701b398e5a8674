package dev.holdfast.agent.cluster;

import dev.holdfast.agent.cluster.peers.ClusterAdverts;
import dev.holdfast.agent.cluster.peers.LocalMember;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.cluster.peers.PeerMessenger;
import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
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

/**
 * Keeps this host's VRRP engine in line with both its configuration file and the cluster's {@link MemberList},
 * which contributes unicast peers, advert signing and {@linkplain ServiceRouters routers for service addresses}.
 * It also provides {@link PeerMessenger} with this host's own entry for that list.
 *
 * <p>Two paths reconfigure the engine. The agent calls {@link #apply} at startup and at each reload. The messenger's
 * thread calls {@link #applyMemberList} every few seconds, which applies the configuration again if a change of the
 * list affects VRRP. This object's lock serializes both paths and guards all mutable fields.
 */
public final class ClusterHost implements LocalMember {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterHost.class);
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(5);

    private final VrrpEngineApi engine;
    private final Supplier<Path> configFile;
    private final Supplier<Optional<Reconciler>> healer;
    private final AddressFollower addressFollower;
    private final Membership membership;
    private HoldfastConfig config;
    private boolean maintenance;

    /** The list that the engine reflects. It stays behind if reconfiguring fails, so the next call retries. */
    private MemberList appliedList = MemberList.EMPTY;
    /** The VRRP setup in use, without service routers. It is null before the first apply and after {@link #stop}. */
    private @Nullable EngineSpec appliedSpec;

    /**
     * Creates the host with an empty member list. The VRRP engine is not configured until {@link #apply}.
     *
     * @param configFile supplies the path of the configuration file
     * @param healer supplies the Swarm reconciler, or empty while Swarm support is disabled
     */
    public ClusterHost(
            VrrpEngineApi engine,
            HoldfastConfig config,
            Supplier<Path> configFile,
            Supplier<Optional<Reconciler>> healer,
            AddressFollower addressFollower,
            Path stateDir) {
        this.addressFollower = addressFollower;
        this.engine = engine;
        this.config = config;
        this.configFile = configFile;
        this.healer = healer;
        this.membership = new Membership(() -> StateFolder.in(stateDir));
    }

    public Membership membership() {
        return membership;
    }

    /** Applies a configuration to the VRRP engine, after adding the signing keys, peers and service routers. */
    public synchronized void apply(HoldfastConfig newConfig, Duration timeout) {
        MemberList list = newConfig.peers().isEnabled()
                ? membership.loadFor(newConfig.peers().secrets())
                : MemberList.EMPTY;
        EngineSpec spec = newConfig.peers().isEnabled()
                ? ClusterAdverts.engineSpec(newConfig, list)
                : newConfig.vrrp().engineSpec();
        List<InstanceSpec> serviceRouters =
                newConfig.swarm().enabled() ? ServiceRouters.of(spec.instances(), list.allowedAddresses()) : List.of();
        EngineSpec completeSpec = new EngineSpec(
                Stream.concat(spec.instances().stream(), serviceRouters.stream())
                        .toList(),
                spec.groups(),
                spec.startupDelay(),
                spec.linkDelays());
        VrrpEngineApi.await(engine.apply(completeSpec, trackedInstances(newConfig)), timeout);
        addressFollower.onConfigApplied(newConfig, serviceRouters, list.allowedAddresses());
        config = newConfig;
        appliedList = list;
        appliedSpec = spec;
    }

    /**
     * Returns the instances that must wait for tracker results before they start. In maintenance all of them wait,
     * because an address owner (priority 255) would otherwise become MASTER immediately.
     */
    private Set<String> trackedInstances(HoldfastConfig newConfig) {
        return maintenance
                ? newConfig.vrrp().specs().stream().map(InstanceSpec::name).collect(Collectors.toSet())
                : newConfig.vrrp().trackedInstances();
    }

    /** Keeps all routers in FAULT, or lets them take part again, and records that in the member list. */
    synchronized void setMaintenance(boolean on) {
        maintenance = on;
        addressFollower.setMaintenance(on);
        membership.setMaintenance(on);
        if (!on && appliedSpec != null) {
            // After a hand-over, a router does not preempt until its configuration is applied again.
            apply(config, ENGINE_TIMEOUT);
        }
    }

    /** Stops applying changes of the member list to the VRRP engine. */
    public synchronized void stop() {
        appliedSpec = null;
    }

    @Override
    public synchronized Member.Details applyMemberList(MemberList list) {
        List<InterfaceInfo> interfaces = List.of();
        try {
            if (needsReconfiguration(list)) {
                apply(config, ENGINE_TIMEOUT);
            }
            appliedList = list;
            interfaces = scanInterfaces(list);
            addressFollower.setInterfaces(interfaces);
        } catch (EngineException | IllegalArgumentException e) {
            LOG.warn("Peers: the adverts can't follow the list of members: {}", e.getMessage());
        }
        List<InetAddress> extraAddresses = new ArrayList<>();
        swarmNodeAddress().ifPresent(extraAddresses::add);
        extraAddresses.addAll(retainedAddresses(list, interfaces));
        // Report what the engine really does: once all members report that they sign, unsigned adverts are rejected.
        boolean signsAdverts = ClusterAdverts.signingStage(config.peers(), appliedList) != MemberList.Signing.OFF;
        return ClusterAdverts.describeLocalHost(config, interfaces, extraAddresses, signsAdverts);
    }

    private boolean needsReconfiguration(MemberList list) {
        if (appliedSpec == null || !config.peers().isEnabled() || list.equals(appliedList)) {
            return false;
        }
        return !list.allowedAddresses().equals(appliedList.allowedAddresses())
                || !ClusterAdverts.engineSpec(config, list).equals(appliedSpec);
    }

    /** Lists this host's network interfaces, without the virtual addresses that it currently holds. */
    private List<InterfaceInfo> scanInterfaces(MemberList list) {
        Set<InetAddress> virtual = ClusterAdverts.virtualAddresses(config.vrrp().specs());
        List<InterfaceInfo> interfaces = new ArrayList<>();
        for (InterfaceInfo nic : NetworkScan.networkCards()) {
            List<VipAddress> permanent = nic.addresses().stream()
                    .filter(local -> !list.allows(local.address().toInetAddress()))
                    .filter(local -> !virtual.contains(local.address().toInetAddress()))
                    .toList();
            interfaces.add(new InterfaceInfo(nic.index(), nic.name(), nic.up(), nic.carrier(), permanent));
        }
        return interfaces;
    }

    private Optional<InetAddress> swarmNodeAddress() {
        return healer.get()
                .flatMap(reconciler -> reconciler.world().docker().snapshot())
                .flatMap(snapshot -> Endpoint.parse(snapshot.nodeAddress(), Endpoint.SWARM_PORT))
                .flatMap(Endpoint::address);
    }

    /**
     * Returns the previously published addresses that this host still has. While a VRRP interface is down, all of them
     * are retained, so that the other agents keep trying to connect.
     */
    private List<InetAddress> retainedAddresses(MemberList list, List<InterfaceInfo> interfaces) {
        Set<IpAddress> current = interfaces.stream()
                .flatMap(nic -> nic.addresses().stream())
                .map(VipAddress::address)
                .collect(Collectors.toSet());
        boolean retainAll = !areVrrpInterfacesUp(interfaces);
        return list.entry(config.node()).stream()
                .flatMap(entry -> entry.details().addresses().stream())
                .map(IpAddress::parse)
                .filter(address -> retainAll || current.contains(address))
                .map(IpAddress::toInetAddress)
                .toList();
    }

    private boolean areVrrpInterfacesUp(List<InterfaceInfo> interfaces) {
        return config.vrrp().specs().stream()
                .allMatch(spec -> interfaces.stream()
                        .filter(nic -> nic.carrier() && nic.name().equals(spec.interfaceName()))
                        .flatMap(nic -> nic.addresses().stream())
                        .anyMatch(local -> local.address().family() == spec.family()));
    }

    @Override
    public void onPeerAddressReportChanged() {
        healer.get().ifPresent(Reconciler::wake);
    }

    @Override
    public Set<InetAddress> masters() {
        return advertSenders(instance -> instance.masterAddress().filter(_ -> instance.state() == VrrpState.BACKUP));
    }

    @Override
    public synchronized Set<InetAddress> signers() {
        // A signature with an instance's own key does not show that the sender has the cluster's token.
        Set<String> withOwnKeys = config.vrrp().specs().stream()
                .filter(spec -> spec.hmac().isPresent())
                .map(InstanceSpec::name)
                .collect(Collectors.toSet());
        return advertSenders(instance -> instance.lastSigner()
                .filter(_ -> !withOwnKeys.contains(instance.spec().name())));
    }

    /** Collects one remote address from the status of each configured instance, ignoring service routers. */
    private Set<InetAddress> advertSenders(Function<InstanceStatus, Optional<IpAddress>> sender) {
        try {
            return VrrpEngineApi.await(engine.status(), ENGINE_TIMEOUT).stream()
                    .filter(instance ->
                            !ServiceRouters.isServiceRouter(instance.spec().name()))
                    .flatMap(instance -> sender.apply(instance).stream()
                            .map(host -> withScope(host, instance.spec().interfaceName())))
                    .collect(Collectors.toSet());
        } catch (EngineException | IllegalArgumentException e) {
            // The VRRP engine is stopping, or the interface has just disappeared. Neither may stop the peer channel.
            return Set.of();
        }
    }

    @Override
    public synchronized Optional<URI> initialAlertUrl() {
        return config.local().initialAlertUrl();
    }

    @Override
    public SharedSettings sharedSettings() throws ConfigException {
        Path path = configFile.get();
        return SharedSettings.read(path, ConfigLoader.loadForCheck(path).config());
    }

    /** Converts an address, and adds the interface as its scope if it is an IPv6 link-local address. */
    public static InetAddress withScope(IpAddress address, String interfaceName) {
        InetAddress plain = address.toInetAddress();
        return plain instanceof Inet6Address && plain.isLinkLocalAddress()
                ? InetAddress.ofLiteral(address + "%" + interfaceName)
                : plain;
    }
}
