package dev.holdfast.agent.config;

import dev.holdfast.agent.config.HoconSection.Placed;
import dev.holdfast.agent.config.VrrpConfig.GroupConfig;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.text.Durations;
import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.LinkAddress;
import dev.holdfast.vrrp.engine.spec.LinkDelay;
import dev.holdfast.vrrp.engine.spec.Routing;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Reads the virtual routers and checks them against each other. */
final class InstanceReader {
    // The address count of an advert is one byte. For IPv6, the 1500 bytes of a packet are the tighter limit.
    private static final int MAX_IPV4_ADDRESSES = 255;
    private static final int MAX_IPV6_ADDRESSES = 90;
    private static final Duration MAX_LINK_DELAY = Duration.ofSeconds(255);
    private static final Duration MAX_STARTUP_DELAY = Duration.ofHours(1);
    private static final Duration MAX_LIFETIME = Duration.ofHours(1);
    private static final String LIFETIME_FORM = "auto, off, or whole seconds 1s..1h";

    private final ConfigReport report;
    private final PriorityReader priorities;
    private final AuthenticationReader authentication;
    private final HookReader hookReader;
    private final TrackerReader trackers;
    private final Set<IpAddress> virtualAddresses = new LinkedHashSet<>();
    private final Map<LinkAddress, String> claimed = new HashMap<>();
    private final Map<Router, List<RouterUser>> routers = new HashMap<>();
    private final TransportReader transports;
    private final ProtocolOptionsReader protocolReader;
    private final VirtualMacReader virtualMacs;

    /** The identity of a virtual router (RFC 9568 section 5.2.3). */
    private record Router(String interfaceName, int virtualRouterId, IpFamily family) {}

    /** An instance that uses a router identity. Several may share one if their unicast peers differ. */
    private record RouterUser(String name, Transport transport) {}

    /** @param node this node's name, for {@code priorities} */
    InstanceReader(
            ConfigReport report,
            String node,
            TrackerReader trackers,
            AuthenticationReader authentication,
            HookReader hookReader) {
        this.report = report;
        this.priorities = new PriorityReader(report, node);
        this.authentication = authentication;
        this.hookReader = hookReader;
        this.trackers = trackers;
        this.transports = new TransportReader(report);
        this.protocolReader = new ProtocolOptionsReader(report);
        this.virtualMacs = new VirtualMacReader(report);
    }

    /** Reads everything in {@code vrrp} except the trackers. */
    VrrpConfig instances(HoconSection vrrp) {
        int defaultVersion = vrrp.integer("version", 2, 3, 2);
        boolean realTime = vrrp.bool("real-time", true);
        List<InstanceConfig> instances = new ArrayList<>();
        for (HoconSection.Named named : vrrp.named("instances")) {
            NameRules.check(report, named.section().path(), named.name());
            instances.add(instance(named.name(), named.section(), defaultVersion));
        }
        List<GroupConfig> groups =
                new GroupReader(report, instances).groups(vrrp, trackers::track, hookReader::readForGroup);
        Duration startupDelay = vrrp.duration("startup-delay", Duration.ZERO, MAX_STARTUP_DELAY, Duration.ZERO);
        trackers.warnOfUnused(vrrp);
        HoconSection notify = vrrp.section("notify");
        Optional<Path> fifo = notify.scalar("fifo", "the absolute path of a FIFO", TrackerReader::path);
        notify.finish();
        return new VrrpConfig(
                instances,
                trackers.defined(),
                groups,
                startupDelay,
                fifo,
                realTime,
                priorities.nodes(),
                vrrp.bool("scripts-may-force", false),
                linkDelays(vrrp));
    }

    private static Map<String, LinkDelay> linkDelays(HoconSection vrrp) {
        Map<String, LinkDelay> delays = new HashMap<>();
        for (HoconSection.Named named : vrrp.named("interfaces")) {
            HoconSection section = named.section();
            delays.put(
                    named.name(),
                    new LinkDelay(
                            section.duration("down-delay", Duration.ZERO, MAX_LINK_DELAY, Duration.ZERO),
                            section.duration("up-delay", Duration.ZERO, MAX_LINK_DELAY, Duration.ZERO)));
            section.finish();
        }
        return Map.copyOf(delays);
    }

    /** The addresses of all instances read so far. */
    Set<IpAddress> virtualAddresses() {
        return virtualAddresses;
    }

    private InstanceConfig instance(String name, HoconSection section, int defaultVersion) {
        String interfaceName = section.required("interface", NameRules.INTERFACE_FORM, NameRules::networkInterface)
                .orElse("");
        section.requirePresent("virtual-router-id", "a whole number 1..255");
        int virtualRouterId = section.integer("virtual-router-id", 1, 255, 0);
        int priority = priorities.read(section);

        section.requirePresent("addresses", AddressReader.FORM);
        AddressReader reader = new AddressReader(report, interfaceName);
        List<Placed<VipAddress>> addresses = reader.addresses(section, "addresses");
        List<Placed<VipAddress>> excluded = reader.addresses(section, "excluded-addresses");
        IpFamily family = addresses.isEmpty()
                ? IpFamily.IPV4
                : addresses.getFirst().value().address().family();
        VrrpVersion version = version(section, defaultVersion, family);
        checkAddresses(section, addresses, family, version);
        Set<VipAddress> seen = new HashSet<>();
        for (Placed<VipAddress> vip : addresses) {
            if (seen.add(vip.value())) {
                claim(vip, interfaceName, section);
            } else {
                // Keep the duplicate: older keepalived versions compare the address count of an advert.
                report.warn(
                        WarningReason.REPEATED,
                        vip.path(),
                        "is listed twice, so it is advertised twice, as in keepalived");
            }
        }
        excluded.forEach(vip -> claim(vip, interfaceName, section));

        Duration advertInterval = advertInterval(section, version);
        VrrpState initialState =
                section.choice("initial-state", List.of(VrrpState.BACKUP, VrrpState.MASTER), VrrpState.BACKUP);
        boolean preempt = section.bool("preempt", true);
        if (!preempt && initialState == VrrpState.MASTER) {
            report.warn(
                    WarningReason.MASTER_WITHOUT_PREEMPT,
                    section.path("initial-state"),
                    "with preempt = false an instance can't start as master, because that would preempt; it starts as backup");
            initialState = VrrpState.BACKUP;
        }
        Duration preemptDelay =
                section.duration("preempt-delay", Duration.ZERO, Duration.ofSeconds(1000), Duration.ZERO);
        Duration vipLifetime =
                vipLifetime(section, InstanceSpec.automaticVipLifetime(version, priority, advertInterval));
        Routing routing = RoutingReader.read(section);
        boolean promoteSecondaries = section.bool("promote-secondaries", true);
        boolean followsInterface = section.bool("track-interface", true);
        Transport transport = transports.read(section, family, virtual(addresses, excluded));
        ProtocolOptionsReader.ProtocolOptions protocol = protocolReader.read(section);
        AuthenticationReader.AuthSettings auth =
                authentication.read(section.secretSection("authentication"), version, advertInterval);
        if (protocol.checks().strict()) {
            protocolReader.checkStrict(
                    section, Placed.values(addresses), priority, initialState, preemptDelay, auth.password());
        }
        Optional<VirtualMac> virtualMac = virtualMacs.read(section, name, family, virtualRouterId, transport);
        AnnounceSpec announce = AnnounceReader.read(section.section("announce"));
        TrackConfig track = trackers.track(section.section("track"));
        priorities.checkFailover(section, track, preempt);
        NotifyConfig hooks = hookReader
                .read(section.section("notify"))
                .withPriorityChanges(section.bool("notify-priority-changes", false));
        section.finish();

        List<RouterUser> routerUsers =
                routers.computeIfAbsent(new Router(interfaceName, virtualRouterId, family), _ -> new ArrayList<>());
        if (!interfaceName.isEmpty() && virtualRouterId > 0) {
            routerUsers.stream()
                    .filter(other -> other.transport().meets(transport))
                    .findFirst()
                    .ifPresent(other -> report.fault(
                            FaultReason.DUPLICATE,
                            section.path("virtual-router-id"),
                            Integer.toString(virtualRouterId),
                            "one that no other instance of this family has on " + interfaceName
                                    + ", unless both have unicast peers and none in common; " + other.name()
                                    + " has it"));
        }
        InstanceSpec.Builder spec = InstanceSpec.builder(name, interfaceName, virtualRouterId)
                .number(routerUsers.size())
                .version(version)
                .family(family)
                .priority(priority)
                .advertInterval(advertInterval)
                .initialState(initialState)
                .preempt(preempt)
                .preemptDelay(preemptDelay)
                .addresses(Placed.values(addresses))
                .excludedAddresses(Placed.values(excluded))
                .transport(transport)
                .rivals(protocol.rivals())
                .receiveChecks(protocol.checks())
                .downTimerAdverts(protocol.downTimerAdverts())
                .v3ChecksumAsV2(protocol.v3ChecksumAsV2())
                .authentication(auth.password())
                .hmac(auth.hmac())
                .routing(routing)
                .promoteSecondaries(promoteSecondaries)
                .followsInterface(followsInterface)
                .vipLifetime(vipLifetime)
                .announcements(announce);
        virtualMac.ifPresent(spec::virtualMac);
        routerUsers.add(new RouterUser(name, transport));
        return new InstanceConfig(spec.build(), track, hooks);
    }

    private VrrpVersion version(HoconSection section, int defaultVersion, IpFamily family) {
        int fallback = family == IpFamily.IPV6 ? 3 : defaultVersion;
        int version = section.integer("version", 2, 3, fallback);
        if (version == 2 && family == IpFamily.IPV6) {
            report.fault(FaultReason.CONFLICT, section.path("version"), "2", "3, because IPv6 addresses need VRRPv3");
            return VrrpVersion.V3;
        }
        return version == 2 ? VrrpVersion.V2 : VrrpVersion.V3;
    }

    private static Set<IpAddress> virtual(List<Placed<VipAddress>> addresses, List<Placed<VipAddress>> excluded) {
        Set<IpAddress> virtual = new HashSet<>();
        addresses.forEach(vip -> virtual.add(vip.value().address()));
        excluded.forEach(vip -> virtual.add(vip.value().address()));
        return virtual;
    }

    private void checkAddresses(
            HoconSection section, List<Placed<VipAddress>> addresses, IpFamily family, VrrpVersion version) {
        String key = section.path("addresses");
        for (Placed<VipAddress> vip : addresses) {
            if (vip.value().address().family() != family) {
                report.fault(
                        FaultReason.CONFLICT,
                        vip.path(),
                        vip.value().toString(),
                        "addresses of one family; others belong in excluded-addresses or in an instance of their own");
            }
        }
        int max = family == IpFamily.IPV4 ? MAX_IPV4_ADDRESSES : MAX_IPV6_ADDRESSES;
        if (addresses.size() > max) {
            report.fault(
                    FaultReason.OUT_OF_RANGE,
                    key,
                    addresses.size() + " addresses",
                    "1.." + max + "; others belong in excluded-addresses");
        }
        // Like keepalived, allow VRRPv2 without addresses: all may be excluded, or a hook moves a cloud address.
        boolean empty = section.isEmptyList("addresses");
        if (empty && version == VrrpVersion.V3) {
            report.fault(FaultReason.OUT_OF_RANGE, key, "[]", "at least one address (none only in version 2)");
        }
    }

    private void claim(Placed<VipAddress> vip, String interfaceName, HoconSection section) {
        IpAddress address = vip.value().address();
        virtualAddresses.add(address);
        String device = vip.value().options().device().orElse(interfaceName);
        String other = claimed.putIfAbsent(new LinkAddress(device, address), section.path());
        if (other != null) {
            report.fault(
                    FaultReason.DUPLICATE,
                    vip.path(),
                    vip.value().toString(),
                    "each address once; " + (other.equals(section.path()) ? "this instance" : other)
                            + " has it already, so two hosts could hold it at once");
        }
    }

    private static Duration advertInterval(HoconSection section, VrrpVersion version) {
        Duration second = Duration.ofSeconds(1);
        Duration centisecond = Duration.ofMillis(10);
        return switch (version) {
            case V2 ->
                section.duration(
                        "advert-interval",
                        second,
                        Duration.ofSeconds(255),
                        second,
                        second,
                        " (version 2: whole seconds)");
            case V3 ->
                section.duration(
                        "advert-interval", centisecond, Duration.ofMillis(40_950), centisecond, second, " (version 3)");
        };
    }

    private static Duration vipLifetime(HoconSection section, Duration automatic) {
        return section.scalar("vip-lifetime", LIFETIME_FORM, text -> switch (text.toLowerCase(Locale.ROOT)) {
                    case "auto" -> automatic;
                    case "off", "false", "no" -> Duration.ZERO;
                    default -> {
                        Duration lifetime = Durations.parse(text);
                        if (lifetime.isZero() || lifetime.toNanosPart() != 0 || lifetime.compareTo(MAX_LIFETIME) > 0) {
                            throw new HoconSection.OutOfRangeException(LIFETIME_FORM);
                        }
                        yield lifetime;
                    }
                })
                .orElse(automatic);
    }
}
