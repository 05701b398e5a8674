package dev.holdfast.agent.cluster;

import dev.holdfast.agent.failover.track.Trackers;
import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.config.InstanceConfig;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.traffic.AddressTracking;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.Assessment;
import dev.holdfast.swarm.core.world.traffic.AddressTracking.Fitness;
import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.policy.EffectivePriority;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes each VIP follow the services behind it, by connecting the Swarm reconciler to the VRRP engine. In each round,
 * the reconciler rates how well this host can serve each VIP. This class applies that {@link Fitness} to the VIP's VRRP
 * instance, performs the requested handovers, and reports the VRRP states back. It makes no decisions itself. There are
 * two kinds of instances:
 *
 * <ul>
 *   <li>A <em>service router</em> is generated for a service VIP, which containers claim with a label. It has the
 *       lowest priority while another host is better able to serve the VIP (OUTDONE), and is in FAULT while no local
 *       container is known to be ready (UNPROVEN, UNFIT).
 *   <li>A <em>configured</em> instance comes from the configuration file. Its fitness goes to {@link Trackers}, which
 *       combines it with the instance's health checks.
 * </ul>
 *
 * <p>This object's lock guards all mutable fields.
 *
 * <p>The reconciler is the control loop of self-healing. In each of its <em>rounds</em>, it evaluates its rules against
 * the latest state of Docker and of the other agents.
 */
public final class AddressFollower {
    private static final Logger LOG = LoggerFactory.getLogger(AddressFollower.class);
    private static final int LOWEST_PRIORITY = 1;

    private final Trackers trackers;
    private final Function<InstanceSpec, VrrpState> states;
    private final VrrpEngineApi engine;
    /**
     * The VIPs that this host has handed over because it could not serve them. Their instances may preempt again once
     * the host is fit.
     */
    private final Set<String> handedOver = new HashSet<>();

    private List<InterfaceInfo> interfaces = List.of();
    private Optional<String> localName = Optional.empty();
    private boolean maintenance;
    private List<ManagedAddress> managedAddresses = List.of();

    /** The ratings of the latest round, by VIP. */
    private Map<String, Assessment> assessments = Map.of();

    /** A VIP and its VRRP instance. The instance is empty if this host cannot run one for the address. */
    private record ManagedAddress(String address, AddressReport.Kind kind, Optional<InstanceSpec> instance) {}

    public AddressFollower(Trackers trackers, Function<InstanceSpec, VrrpState> states, VrrpEngineApi engine) {
        this.trackers = trackers;
        this.states = states;
        this.engine = engine;
    }

    /** Sets this host's network interfaces. The caller must have removed the VIPs from them. */
    public synchronized void setInterfaces(List<InterfaceInfo> current) {
        interfaces = current;
    }

    /**
     * Rebuilds the list of managed VIPs. Must be called right after the VRRP engine was reconfigured, because a new
     * {@linkplain ServiceRouters service router} has to be in FAULT before its first election ends.
     */
    public synchronized void onConfigApplied(
            HoldfastConfig config, List<InstanceSpec> serviceRouters, List<AllowedAddress> serviceVips) {
        List<ManagedAddress> addresses = listAddresses(config, serviceRouters, serviceVips);
        localName = Optional.of(config.node());
        // Comparing this host with the others needs both the peer channel and Docker.
        managedAddresses = config.peers().isEnabled() && config.swarm().enabled() ? addresses : List.of();
        publishPriorities();
    }

    /** Lists the service VIPs, followed by one VIP of each other instance that tracks the Swarm. */
    private static List<ManagedAddress> listAddresses(
            HoldfastConfig config, List<InstanceSpec> serviceRouters, List<AllowedAddress> serviceVips) {
        // An address owner (priority 255) is left out, because its priority cannot be lowered.
        List<InstanceSpec> swarmTrackingInstances = config.vrrp().effectiveInstances().stream()
                .filter(instance -> instance.track().swarm().isPresent()
                        && instance.spec().priority() != RouterSettings.OWNER_PRIORITY)
                .map(InstanceConfig::spec)
                .toList();
        List<ManagedAddress> addresses = new ArrayList<>();
        List<InstanceSpec> candidates = Stream.concat(serviceRouters.stream(), swarmTrackingInstances.stream())
                .toList();
        for (AllowedAddress entry : serviceVips) {
            addresses.add(withInstance(entry.address(), candidates));
        }
        for (InstanceSpec spec : swarmTrackingInstances) {
            boolean alreadyAdded =
                    addresses.stream().anyMatch(managed -> managed.instance().equals(Optional.of(spec)));
            // Instance names may differ between hosts, so the lowest VIP identifies an instance.
            Optional<String> address = lowestAddress(spec);
            if (!alreadyAdded && address.isPresent() && addresses.size() < AddressReport.MAX_ADDRESSES) {
                addresses.add(new ManagedAddress(address.get(), AddressReport.Kind.CONFIGURED, Optional.of(spec)));
            }
        }
        return addresses;
    }

    /** Pairs a service VIP with its instance. The VIP counts as SHARED if it belongs to a configured instance. */
    private static ManagedAddress withInstance(String address, List<InstanceSpec> candidates) {
        for (InstanceSpec spec : candidates) {
            if (ServiceRouters.hasAddress(spec, IpAddress.parse(address))) {
                AddressReport.Kind kind = ServiceRouters.isServiceRouter(spec.name())
                        ? AddressReport.Kind.SERVICE
                        : AddressReport.Kind.SHARED;
                return new ManagedAddress(address, kind, Optional.of(spec));
            }
        }
        return new ManagedAddress(address, AddressReport.Kind.UNUSABLE, Optional.empty());
    }

    private static Optional<String> lowestAddress(InstanceSpec spec) {
        return spec.addresses().stream()
                .map(VipAddress::address)
                .min(Comparator.naturalOrder())
                .map(address -> address.toInetAddress().getHostAddress());
    }

    /**
     * Applies the ratings of a reconciliation round to the VRRP instances.
     *
     * @return the current VRRP states as an observation for the reconciler, or empty if it already has them
     */
    public synchronized Optional<Observation> update(AddressTracking latest) {
        Map<String, Assessment> previousAssessments = assessments;
        assessments = latest.assessments();
        boolean fitnessChanged = false;
        for (ManagedAddress managed : managedAddresses) {
            Assessment current = assessments.get(managed.address());
            if (current == null || managed.instance().isEmpty()) {
                continue;
            }
            String instance = managed.instance().get().name();
            Optional<Assessment> previous = Optional.ofNullable(previousAssessments.get(managed.address()));
            if (previous.isEmpty() || previous.get().fitness() != current.fitness()) {
                fitnessChanged = true;
                logFitnessChange(instance, previous, current);
            }
            applyHandover(managed.address(), instance, previous, current);
        }
        if (fitnessChanged) {
            publishPriorities();
        }
        return observeRoutersIfChanged(latest);
    }

    /** Returns this host's name and its role for each VIP, or empty if the reconciler already has the same values. */
    private Optional<Observation> observeRoutersIfChanged(AddressTracking latest) {
        List<AddressReport.Router> routers = managedAddresses.stream()
                .map(managed -> new AddressReport.Router(
                        managed.address(), managed.kind(), electionRole(managed), hostAddress(managed)))
                .toList();
        boolean upToDate = routers.equals(latest.routers()) && localName.equals(latest.agentName());
        return upToDate ? Optional.empty() : localName.map(name -> new Observation.RoutersChanged(name, routers));
    }

    /** Hands the VIP over if the reconciler requests it, and allows preemption again once this host is fit. */
    private void applyHandover(String address, String instance, Optional<Assessment> previous, Assessment current) {
        if (requestsNewHandover(previous, current)) {
            handedOver.add(address);
            var _ = engine.handOver(Optional.of(instance));
        } else if (current.fitness() == Fitness.FIT && handedOver.contains(address)) {
            handedOver.remove(address);
            var _ = engine.resumePreemption(instance);
        }
    }

    /** The reconciler requests a handover by setting a new {@link Assessment#lastHandover} time. */
    private static boolean requestsNewHandover(Optional<Assessment> previous, Assessment current) {
        return current.lastHandover().isPresent()
                && (previous.isEmpty()
                        || !current.lastHandover().equals(previous.get().lastHandover()));
    }

    /** Logs when another host starts or stops being the better choice for a VIP. */
    private static void logFitnessChange(String instance, Optional<Assessment> previous, Assessment current) {
        boolean wasOutdone = previous.isPresent() && previous.get().fitness() == Fitness.OUTDONE;
        if (wasOutdone || current.fitness() == Fitness.OUTDONE) {
            String change = current.fitness() == Fitness.FIT ? "is eligible for the VIP again" : "yields the VIP";
            LOG.info("({}) This host {}: {}", instance, change, current.explanation());
        }
    }

    /** Enters maintenance mode, which keeps all VRRP instances of this host in FAULT, or leaves it. */
    public synchronized void setMaintenance(boolean on) {
        maintenance = on;
        trackers.setMaintenance(on);
        publishPriorities();
    }

    /** Sets the priorities of service routers directly, and those of configured instances through their trackers. */
    private void publishPriorities() {
        Map<String, Fitness> worstFitnessByInstance = new HashMap<>();
        for (ManagedAddress managed : managedAddresses) {
            if (managed.instance().isEmpty()) {
                continue;
            }
            InstanceSpec spec = managed.instance().get();
            if (managed.kind() == AddressReport.Kind.SERVICE) {
                var _ = engine.track(
                        spec.name(), servicePriority(spec, maintenance ? Fitness.UNFIT : fitness(managed)));
            } else {
                // An instance can have several VIPs. Fitness is ordered from best to worst.
                worstFitnessByInstance.merge(
                        spec.name(), fitness(managed), BinaryOperator.maxBy(Comparator.<Fitness>naturalOrder()));
            }
        }
        trackers.setFitness(worstFitnessByInstance);
    }

    private static EffectivePriority servicePriority(InstanceSpec spec, Fitness fitness) {
        return switch (fitness) {
            case FIT -> new EffectivePriority(spec.priority(), List.of());
            case OUTDONE -> new EffectivePriority(LOWEST_PRIORITY, List.of());
            case UNPROVEN, UNFIT ->
                new EffectivePriority(spec.priority(), List.of("no container is ready on this host"));
        };
    }

    private Optional<String> hostAddress(ManagedAddress managed) {
        return managed.instance()
                .flatMap(spec -> hostAddress(IpAddress.parse(managed.address()), spec.interfaceName(), interfaces))
                .map(IpAddress::toString);
    }

    /**
     * Returns the address at which other hosts probe this host's published ports. It is on the interface where the
     * clients of the VIP arrive. IPv4 is preferred, because Docker forwards IPv6 connections through docker-proxy,
     * which accepts a connection before it dials the container ({@code TCPProxy.Run} in Moby). An IPv6 probe would
     * therefore succeed even if the container's process is dead.
     */
    static Optional<IpAddress> hostAddress(IpAddress virtual, String vrrpInterface, List<InterfaceInfo> interfaces) {
        Predicate<InterfaceInfo> isVrrpInterface = nic -> nic.name().equals(vrrpInterface);
        Predicate<InterfaceInfo> inNetwork =
                nic -> nic.addresses().stream().anyMatch(local -> local.networkContains(virtual));
        // The criteria are in order of preference.
        Optional<InterfaceInfo> bestInterface = Stream.of(isVrrpInterface.and(inNetwork), inNetwork, isVrrpInterface)
                .flatMap(criterion -> interfaces.stream().filter(criterion))
                .findFirst();
        Comparator<VipAddress> preferredFirst = Comparator.comparing(
                        (VipAddress local) -> local.address().family() != IpFamily.IPV4)
                .thenComparing(local -> !local.networkContains(virtual));
        return bestInterface.stream()
                .flatMap(nic -> nic.addresses().stream())
                .filter(local -> !local.address().isLinkLocal())
                .min(preferredFirst)
                .map(VipAddress::address);
    }

    private Fitness fitness(ManagedAddress managed) {
        Assessment assessment = assessments.get(managed.address());
        return assessment == null ? Fitness.UNPROVEN : assessment.fitness();
    }

    /**
     * Translates the VRRP state of a VIP into the role that is reported to the other hosts. A BACKUP is a STANDBY only
     * if it is fit and its trackers leave no doubt that it can serve. Otherwise it is a LAST_RESORT, which takes the
     * VIP only if no other host does.
     */
    private AddressReport.ElectionRole electionRole(ManagedAddress managed) {
        if (managed.instance().isEmpty()) {
            return AddressReport.ElectionRole.OUT;
        }
        InstanceSpec spec = managed.instance().get();
        return switch (states.apply(spec)) {
            case MASTER -> AddressReport.ElectionRole.HOLDER;
            case BACKUP -> {
                boolean mayPreempt = !trackers.effectivePriority(spec.name(), spec.priority())
                        .inDoubt();
                boolean ready = fitness(managed) == Fitness.FIT && mayPreempt;
                yield ready ? AddressReport.ElectionRole.STANDBY : AddressReport.ElectionRole.LAST_RESORT;
            }
            case INIT, FAULT -> AddressReport.ElectionRole.OUT;
        };
    }
}
