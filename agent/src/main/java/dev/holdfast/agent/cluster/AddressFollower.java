package dev.holdfast.agent.cluster;

import dev.holdfast.agent.address.ServiceRouters;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.InstanceConfig;
import dev.holdfast.agent.track.Trackers;
import dev.holdfast.agent.vrrp.VrrpEngineApi;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.world.Following;
import dev.holdfast.swarm.core.world.Following.Fitness;
import dev.holdfast.swarm.core.world.Following.Standing;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.vrrp.engine.host.InterfaceInfo;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.fsm.VrrpState;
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
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Between VRRP and the loop: tells the loop of the routers, and gives each instance its standing. It decides nothing. Thread-safe. */
public final class AddressFollower {
    private static final Logger LOG = LoggerFactory.getLogger(AddressFollower.class);

    private final Trackers trackers;
    private final Function<InstanceSpec, VrrpState> states;
    private final VrrpEngineApi engine;
    /** The addresses that this host handed over because it could not serve. It may preempt again once it can. */
    private final Set<String> handedOver = new HashSet<>();

    private List<InterfaceInfo> interfaces = List.of();
    private String self = "";
    private boolean maintenance;
    private List<Followed> followed = List.of();
    private Map<String, Standing> standings = Map.of();

    /** @param instance null if it is unusable */
    private record Followed(
            String address, Serving.Kind kind, @Nullable InstanceSpec instance) {}

    public AddressFollower(Trackers trackers, Function<InstanceSpec, VrrpState> states, VrrpEngineApi engine) {
        this.trackers = trackers;
        this.states = states;
        this.engine = engine;
    }

    /** Takes this host's interfaces, without their virtual addresses. */
    public synchronized void setInterfaces(List<InterfaceInfo> current) {
        interfaces = current;
    }

    /** Call it as soon as the engine has these routers: a new one must be in FAULT before its first election ends. */
    public synchronized void applied(
            HoldfastConfig config, List<InstanceSpec> serviceRouters, List<AllowedAddress> allowed) {
        List<InstanceSpec> tracking = config.vrrp().groupedInstances().stream()
                .filter(instance -> instance.track().swarm().isPresent()
                        && instance.spec().priority() != RouterSettings.OWNER_PRIORITY)
                .map(InstanceConfig::spec)
                .toList();
        List<Followed> all = new ArrayList<>();
        for (AllowedAddress entry : allowed) {
            all.add(Stream.concat(serviceRouters.stream(), tracking.stream())
                    .filter(spec -> ServiceRouters.has(spec, IpAddress.parse(entry.address())))
                    .map(spec -> new Followed(
                            entry.address(),
                            ServiceRouters.isOne(spec.name()) ? Serving.Kind.SERVICE : Serving.Kind.SHARED,
                            spec))
                    .findFirst()
                    .orElse(new Followed(entry.address(), Serving.Kind.UNUSABLE, null)));
        }
        for (InstanceSpec spec : tracking) {
            // Names differ between hosts, so the lowest address stands for an instance.
            if (all.size() < Serving.MAX_ADDRESSES && all.stream().noneMatch(one -> spec.equals(one.instance()))) {
                spec.addresses().stream()
                        .map(VipAddress::address)
                        .min(Comparator.naturalOrder())
                        .ifPresent(lowest -> all.add(
                                new Followed(lowest.toInetAddress().getHostAddress(), Serving.Kind.CONFIGURED, spec)));
            }
        }
        self = config.node();
        // Without the channel nobody could say that this host is outdone.
        followed = config.peers().isOn() && config.swarm().enabled() ? all : List.of();
        publish();
    }

    /** Applies the standings of a round. {@return what the loop does not know yet} */
    public synchronized Optional<Observation> follow(Following latest) {
        Map<String, Standing> before = standings;
        standings = latest.standings();
        boolean changed = false;
        for (Followed one : followed) {
            Standing old = before.get(one.address());
            Standing now = standings.get(one.address());
            if (now == null || one.instance() == null) {
                continue;
            }
            if (old == null || old.fitness() != now.fitness()) {
                changed = true;
                if (now.fitness() == Fitness.OUTDONE || (old != null && old.fitness() == Fitness.OUTDONE)) {
                    LOG.info(
                            "({}) this host {}: {}",
                            one.instance().name(),
                            now.fitness() == Fitness.FIT ? "is back in line" : "gives way",
                            now.why());
                }
            }
            if (now.handOver() != null && (old == null || !now.handOver().equals(old.handOver()))) {
                handedOver.add(one.address());
                var _ = engine.handOver(Optional.of(one.instance().name()));
            } else if (now.fitness() == Fitness.FIT && handedOver.remove(one.address())) {
                var _ = engine.standForElection(one.instance().name());
            }
        }
        if (changed) {
            publish();
        }
        List<Serving.Router> routers = followed.stream()
                .map(one -> new Serving.Router(one.address(), one.kind(), part(one), hostAddress(one)))
                .toList();
        return routers.equals(latest.routers()) && self.equals(latest.self())
                ? Optional.empty()
                : Optional.of(new Observation.Routers(self, routers));
    }

    /** Keeps all routers of this host in FAULT, or lets them take part again. */
    public synchronized void setMaintenance(boolean on) {
        maintenance = on;
        trackers.setMaintenance(on);
        publish();
    }

    private void publish() {
        Map<String, Fitness> configured = new HashMap<>();
        for (Followed one : followed) {
            InstanceSpec spec = one.instance();
            if (spec != null && one.kind() == Serving.Kind.SERVICE) {
                var _ = engine.track(
                        spec.name(),
                        switch (maintenance ? Fitness.UNFIT : fitness(one)) {
                            case FIT -> new EffectivePriority(spec.priority(), List.of());
                            case OUTDONE -> new EffectivePriority(1, List.of());
                            case UNPROVEN, UNFIT ->
                                new EffectivePriority(spec.priority(), List.of("no container is ready here"));
                        });
            } else if (spec != null) {
                configured.merge(spec.name(), fitness(one), BinaryOperator.maxBy(Comparator.<Fitness>naturalOrder()));
            }
        }
        trackers.follow(configured);
    }

    private @Nullable String hostAddress(Followed one) {
        InstanceSpec spec = one.instance();
        return spec == null
                ? null
                : hostAddress(IpAddress.parse(one.address()), spec.interfaceName(), interfaces)
                        .map(IpAddress::toString)
                        .orElse(null);
    }

    /**
     * Returns this host's address on the interface where the clients of a virtual address arrive. IPv4 is preferred,
     * because Docker's proxy accepts IPv6 connections even for a dead program.
     */
    static Optional<IpAddress> hostAddress(IpAddress virtual, String vrrpInterface, List<InterfaceInfo> interfaces) {
        Predicate<InterfaceInfo> speaksVrrp = card -> card.name().equals(vrrpInterface);
        Predicate<InterfaceInfo> inNetwork =
                card -> card.addresses().stream().anyMatch(own -> own.networkContains(virtual));
        return Stream.of(speaksVrrp.and(inNetwork), inNetwork, speaksVrrp)
                .flatMap(choice -> interfaces.stream().filter(choice))
                .limit(1)
                .flatMap(card -> card.addresses().stream())
                .filter(own -> !own.address().isLinkLocal())
                .min(Comparator.comparing((VipAddress own) -> own.address().family() != IpFamily.IPV4)
                        .thenComparing(own -> !own.networkContains(virtual)))
                .map(VipAddress::address);
    }

    private Fitness fitness(Followed one) {
        Standing standing = standings.get(one.address());
        return standing == null ? Fitness.UNPROVEN : standing.fitness();
    }

    private Serving.Part part(Followed one) {
        InstanceSpec spec = one.instance();
        if (spec == null) {
            return Serving.Part.OUT;
        }
        return switch (states.apply(spec)) {
            case MASTER -> Serving.Part.HOLDS;
            case BACKUP ->
                fitness(one) == Fitness.FIT
                                && !trackers.effective(spec.name(), spec.priority())
                                        .inDoubt()
                        ? Serving.Part.STANDS_BY
                        : Serving.Part.LAST_RESORT;
            case INIT, FAULT -> Serving.Part.OUT;
        };
    }
}
