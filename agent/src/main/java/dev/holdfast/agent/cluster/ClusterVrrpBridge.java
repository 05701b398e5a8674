package dev.holdfast.agent.cluster;

import dev.holdfast.agent.cluster.heal.CurrentReconciler;
import dev.holdfast.agent.cluster.peers.ClusterAdvertisements;
import dev.holdfast.agent.cluster.peers.ClusterIdentity;
import dev.holdfast.agent.cluster.peers.LocalMember;
import dev.holdfast.agent.cluster.peers.Membership;
import dev.holdfast.agent.cluster.peers.PeerMessenger;
import dev.holdfast.agent.cluster.peers.SettingAuthority;
import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.loader.SharedSettings;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.loop.Reconciler;
import dev.holdfast.swarm.sense.SavedJoinTokens;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.EngineSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Connects this host's VRRP engine to the cluster's {@link MemberList}, in both directions.
 *
 * <ul>
 *   <li>It configures the engine from the configuration file and the list. The list contributes unicast peers,
 *       advertisement signing and the service VIPs: the VIPs that services are allowed to claim. {@link ServiceRouters}
 *       generates the VRRP instances for those.
 *   <li>As the {@link LocalMember}, it gives {@link PeerMessenger} this host's entry for the list, the senders of
 *       advertisements, and the settings that this host shares.
 * </ul>
 *
 * <p>The agent calls {@link #apply} at startup and at each reload. The messenger's thread calls
 * {@link #applyListAndDescribeHost} every few seconds, which reconfigures the engine if a change of the list affects
 * VRRP. This object's lock serializes both paths and guards all mutable fields.
 */
public final class ClusterVrrpBridge implements LocalMember {
    private static final Logger LOG = LoggerFactory.getLogger(ClusterVrrpBridge.class);
    private static final Duration ENGINE_TIMEOUT = Duration.ofSeconds(5);

    private final VrrpEngineApi engine;
    private final Supplier<Path> configFile;
    private final CurrentReconciler reconciler;
    private final AddressFollower addressFollower;
    private final Membership membership;
    private final Path stateDir;
    private final AdvertisementSenders advertisementSenders;
    private HoldfastConfig config;
    private boolean maintenance;

    /** Written under the lock, and read without it. */
    private volatile boolean running;

    /**
     * The member list that was last applied to the engine. It is unchanged after a failure, so the next call retries.
     */
    private MemberList appliedList = MemberList.EMPTY;
    /** The VRRP setup in use, without service routers. It is null before the first apply. */
    private @Nullable EngineSpec appliedSpec;

    /**
     * Creates the bridge with an empty member list. The VRRP engine is not configured until {@link #apply}.
     *
     * @param configFile supplies the path of the configuration file
     */
    public ClusterVrrpBridge(
            VrrpEngineApi engine,
            HoldfastConfig config,
            Supplier<Path> configFile,
            CurrentReconciler reconciler,
            AddressFollower addressFollower,
            Path stateDir) {
        this.addressFollower = addressFollower;
        this.engine = engine;
        this.advertisementSenders = new AdvertisementSenders(engine, ENGINE_TIMEOUT);
        this.config = config;
        this.configFile = configFile;
        this.reconciler = reconciler;
        this.stateDir = stateDir;
        this.membership = new Membership(() -> StateDirectory.in(stateDir), this::authority);
    }

    /** Returns whether this host is a Swarm manager, and how it can prove that. */
    public SettingAuthority authority() {
        return SettingAuthority.of(
                reconciler.get().map(Reconciler::recentWorld), SavedJoinTokens.load(StateDirectory.in(stateDir)));
    }

    public Membership membership() {
        return membership;
    }

    /** Applies a configuration to the VRRP engine, after adding the signing keys, peers and service routers. */
    public synchronized void apply(HoldfastConfig newConfig, Duration timeout) {
        MemberList list =
                newConfig.peers().isEnabled() ? membership.loadFor(ClusterIdentity.of(newConfig)) : MemberList.EMPTY;
        EngineSpec spec = newConfig.peers().isEnabled()
                ? ClusterAdvertisements.engineSpec(newConfig, list)
                : newConfig.vrrp().engineSpec();
        List<AllowedAddress> serviceVips = list.allowedAddresses();
        List<InstanceSpec> serviceRouters =
                newConfig.swarm().enabled() ? ServiceRouters.of(spec.instances(), serviceVips) : List.of();
        EngineSpec completeSpec = new EngineSpec(
                Stream.concat(spec.instances().stream(), serviceRouters.stream())
                        .toList(),
                spec.groups(),
                spec.startupDelay(),
                spec.linkDelays());
        VrrpEngineApi.await(engine.apply(completeSpec, trackedInstances(newConfig)), timeout);
        addressFollower.onConfigApplied(newConfig, serviceRouters, serviceVips);
        config = newConfig;
        appliedList = list;
        appliedSpec = spec;
        running = true;
    }

    /**
     * Returns the instances that must wait for tracker results before they start. In maintenance mode all of them wait,
     * because an address owner (priority 255) would otherwise become MASTER immediately.
     */
    private Set<String> trackedInstances(HoldfastConfig newConfig) {
        return maintenance
                ? newConfig.vrrp().specs().stream().map(InstanceSpec::name).collect(Collectors.toSet())
                : newConfig.vrrp().trackedInstances();
    }

    /** Enters or leaves maintenance mode, and records the change in the member list. */
    synchronized void setMaintenance(boolean on) {
        maintenance = on;
        addressFollower.setMaintenance(on);
        membership.setMaintenance(on);
        if (!on && running) {
            // After a handover, a router does not preempt until its configuration is applied again.
            apply(config, ENGINE_TIMEOUT);
        }
    }

    /** Returns true from the first successful {@link #apply} until {@link #stop}. */
    public boolean isRunning() {
        return running;
    }

    /** Stops applying changes of the member list to the VRRP engine. */
    public synchronized void stop() {
        running = false;
    }

    @Override
    public synchronized Member.Details applyListAndDescribeHost(MemberList list) {
        List<InterfaceInfo> interfaces = List.of();
        try {
            if (needsReconfiguration(list)) {
                apply(config, ENGINE_TIMEOUT);
            }
            appliedList = list;
            interfaces = new PermanentAddresses(config, list).scanInterfaces();
            addressFollower.setInterfaces(interfaces);
        } catch (EngineException | IllegalArgumentException e) {
            LOG.warn("Peers: failed to apply the member list to VRRP: {}", e.getMessage());
        }
        return describeHost(list, interfaces);
    }

    private Member.Details describeHost(MemberList list, List<InterfaceInfo> interfaces) {
        List<InetAddress> extraAddresses = new ArrayList<>();
        swarmNodeAddress().ifPresent(extraAddresses::add);
        extraAddresses.addAll(new PermanentAddresses(config, list).retainedAddresses(interfaces));
        // Use appliedList, so that this host reports that it signs only once its VRRP engine really does. As soon as
        // all members report that they sign, they reject unsigned advertisements.
        boolean signsAdvertisements =
                ClusterAdvertisements.signingStage(config.peers(), appliedList) != MemberList.Signing.OFF;
        return ClusterAdvertisements.describeLocalHost(config, interfaces, extraAddresses, signsAdvertisements);
    }

    private boolean needsReconfiguration(MemberList list) {
        if (!running || !config.peers().isEnabled() || list.equals(appliedList)) {
            return false;
        }
        boolean serviceVipsChanged = !list.allowedAddresses().equals(appliedList.allowedAddresses());
        return serviceVipsChanged
                || !ClusterAdvertisements.engineSpec(config, list).equals(appliedSpec);
    }

    private Optional<InetAddress> swarmNodeAddress() {
        return reconciler
                .world()
                .flatMap(world -> world.docker().snapshot())
                .flatMap(SwarmSnapshot::nodeAddress)
                .flatMap(address -> Endpoint.parse(address, Endpoint.SWARM_PORT))
                .flatMap(Endpoint::address);
    }

    @Override
    public void onPeerAddressReportChanged() {
        reconciler.get().ifPresent(Reconciler::wake);
    }

    @Override
    public Set<InetAddress> masters() {
        return advertisementSenders.masters();
    }

    @Override
    public synchronized Set<InetAddress> signers() {
        return advertisementSenders.signers(config.vrrp().specs());
    }

    @Override
    public synchronized Map<SettingKey, String> initialSettings() {
        Map<SettingKey, String> values = new HashMap<>(config.local().initialValues());
        if (!config.peers().seeds().isEmpty()) {
            // A host that has joined may have copied its initial policy from a worker, so it must not sign it.
            values.remove(SettingKey.POLICY);
        }
        return values;
    }

    @Override
    public SharedSettings sharedSettings() throws ConfigException {
        Path path = configFile.get();
        return SharedSettings.read(path, ConfigLoader.loadForCheck(path).config());
    }
}
