package dev.holdfast.config.loader;

import dev.holdfast.config.InstanceConfig;
import dev.holdfast.config.NotifyConfig;
import dev.holdfast.config.TrackConfig;
import dev.holdfast.config.VrrpConfig;
import dev.holdfast.config.VrrpConfig.GroupConfig;
import dev.holdfast.config.loader.HoconSection.ListItem;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.text.Durations;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpecBuilder;
import dev.holdfast.vrrp.engine.spec.LinkAddress;
import dev.holdfast.vrrp.engine.spec.LinkDelay;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Reads the {@code holdfast.vrrp} section for {@link HoconLoader}, above all its instances (virtual routers). It
 * delegates the subsections to other readers, and checks that no two instances share a VIP or a virtual router ID. It
 * keeps state across instances, so each load needs a new reader.
 */
final class InstanceReader {
    // An advertisement counts its addresses in one byte. For IPv6, the MTU of 1500 bytes is
    // the
    // tighter limit.
    private static final int MAX_IPV4_ADDRESSES = 255;
    private static final int MAX_IPV6_ADDRESSES = 90;

    // Version 2 encodes the advertisement interval as 8 bits of seconds, version 3 as 12 bits of centiseconds.
    private static final ValueType<Duration> V2_ADVERTISEMENT_INTERVAL =
            ValueType.durationInSteps(Duration.ofSeconds(1), Duration.ofSeconds(255), " (version 2: whole seconds)");
    private static final ValueType<Duration> V3_ADVERTISEMENT_INTERVAL =
            ValueType.durationInSteps(Duration.ofMillis(10), Duration.ofMillis(40_950), " (version 3)");

    private static final Duration MAX_PREEMPT_DELAY = Duration.ofSeconds(1000);
    private static final Duration MAX_LINK_DELAY = Duration.ofSeconds(255);
    private static final Duration MAX_STARTUP_DELAY = Duration.ofHours(1);
    private static final Duration MAX_LIFETIME = Duration.ofHours(1);

    /** Describes a valid value in error messages. */
    private static final String ACCEPTED_LIFETIME = "auto, off, or whole seconds 1s..1h";

    private final ConfigReport report;
    private final PriorityReader priorityReader;
    private final AuthenticationReader authenticationReader;
    private final HookReader hookReader;
    private final TrackerReader trackerReader;
    private final Set<IpAddress> virtualAddresses = new LinkedHashSet<>();
    private final Map<LinkAddress, String> ownerByAddress = new HashMap<>();
    private final Map<RouterIdentity, List<RouterUser>> routers = new HashMap<>();
    private final TransportReader transportReader;
    private final ProtocolOptionsReader protocolReader;
    private final VirtualMacReader virtualMacReader;

    /** The identity of a virtual router (RFC 9568 section 5.2.3). */
    private record RouterIdentity(String interfaceName, int virtualRouterId, IpFamily family) {}

    /** An instance that uses a router identity. Several may share one if their unicast peers differ. */
    private record RouterUser(String name, Transport transport) {}

    /** Creates a reader for the host named {@code node}, which selects the entry of each {@code priorities} map. */
    InstanceReader(
            ConfigReport report,
            String node,
            TrackerReader trackerReader,
            AuthenticationReader authenticationReader,
            HookReader hookReader) {
        this.report = report;
        this.priorityReader = new PriorityReader(report, node);
        this.authenticationReader = authenticationReader;
        this.hookReader = hookReader;
        this.trackerReader = trackerReader;
        this.transportReader = new TransportReader(report);
        this.protocolReader = new ProtocolOptionsReader(report);
        this.virtualMacReader = new VirtualMacReader(report);
    }

    /** Reads everything in {@code vrrp} except the trackers. */
    VrrpConfig read(HoconSection vrrp) {
        int defaultVersion = vrrp.read("version", ValueType.integer(2, 3));
        boolean realTime = vrrp.read("real-time", ValueType.BOOLEAN);
        List<InstanceConfig> instances = new ArrayList<>();
        for (HoconSection.NamedSection named : vrrp.namedSections("instances")) {
            NameRules.checkName(report, named.section().path(), named.name());
            instances.add(readInstance(named.name(), named.section().withTemplate("instance"), defaultVersion));
        }
        List<GroupConfig> groups =
                new GroupReader(report, instances).read(vrrp, trackerReader::readTrack, hookReader::readForGroup);
        Duration startupDelay = vrrp.read("startup-delay", ValueType.duration(Duration.ZERO, MAX_STARTUP_DELAY));
        trackerReader.warnAboutUnused(vrrp);
        return new VrrpConfig(
                instances,
                trackerReader.definitions(),
                groups,
                startupDelay,
                realTime,
                priorityReader.nodes(),
                vrrp.read("scripts-may-force", ValueType.BOOLEAN),
                readLinkDelays(vrrp));
    }

    private static Map<String, LinkDelay> readLinkDelays(HoconSection vrrp) {
        Map<String, LinkDelay> delays = new HashMap<>();
        for (HoconSection.NamedSection named : vrrp.namedSections("interfaces")) {
            HoconSection section = named.section().withTemplate("interface");
            delays.put(
                    named.name(),
                    new LinkDelay(
                            section.read("down-delay", ValueType.duration(Duration.ZERO, MAX_LINK_DELAY)),
                            section.read("up-delay", ValueType.duration(Duration.ZERO, MAX_LINK_DELAY))));
            section.rejectUnknownKeys();
        }
        return Map.copyOf(delays);
    }

    /** Returns the VIPs of all instances read so far. */
    Set<IpAddress> virtualAddresses() {
        return virtualAddresses;
    }

    private InstanceConfig readInstance(String name, HoconSection section, int defaultVersion) {
        // If a required key is missing or invalid, a placeholder lets the remaining keys be validated.
        Optional<String> validInterface =
                section.readRequired("interface", NameRules.ACCEPTED_INTERFACE, NameRules::validateInterface);
        String interfaceName = validInterface.orElse("");
        section.requirePresent("virtual-router-id", ValueType.ROUTER_ID.accepted());
        int virtualRouterId =
                section.readOptional("virtual-router-id", ValueType.ROUTER_ID).orElse(0);

        // Each step adds to the builder, and may depend on the settings of the steps before it.
        InstanceSpecBuilder builder =
                InstanceSpec.builder(name, interfaceName, virtualRouterId).priority(priorityReader.read(section));
        readAddressesAndVersion(section, builder, interfaceName, defaultVersion);
        readElectionSettings(section, builder);
        readPacketSettings(section, builder);
        readKernelSettings(section, builder);
        InstanceSpec spec = builder.build();

        TrackConfig track = trackerReader.readTrack(section.section("track"));
        priorityReader.checkFailover(section, track, spec.preempt());
        NotifyConfig hooks = hookReader.read(section.section("notify"));
        section.rejectUnknownKeys();

        List<RouterUser> routerUsers = routers.computeIfAbsent(
                new RouterIdentity(interfaceName, virtualRouterId, spec.family()), _ -> new ArrayList<>());
        if (validInterface.isPresent() && virtualRouterId > 0) {
            checkRouterIdIsFree(section, spec, routerUsers);
        }
        builder.number(routerUsers.size());
        routerUsers.add(new RouterUser(name, spec.transport()));
        return new InstanceConfig(builder.build(), track, hooks);
    }

    private void readAddressesAndVersion(
            HoconSection section, InstanceSpecBuilder builder, String interfaceName, int defaultVersion) {
        section.requirePresent("addresses", AddressReader.ACCEPTED_ADDRESSES);
        AddressReader reader = new AddressReader(report, interfaceName);
        List<ListItem<VipAddress>> addresses = reader.read(section, "addresses");
        List<ListItem<VipAddress>> excluded = reader.read(section, "excluded-addresses");
        IpFamily family = addresses.isEmpty()
                ? IpFamily.IPV4
                : addresses.getFirst().value().address().family();
        VrrpVersion version = readVersion(section, defaultVersion, family);
        checkAddresses(section, addresses, family, version);
        Set<VipAddress> distinctAddresses = new HashSet<>();
        for (ListItem<VipAddress> vip : addresses) {
            if (distinctAddresses.add(vip.value())) {
                claimAddress(vip, interfaceName, section);
            } else {
                // Keep the duplicate: older keepalived versions compare the address count of an advertisement.
                report.addWarning(
                        WarningReason.REPEATED,
                        vip.path(),
                        "is listed twice, so it is advertised twice, as in keepalived");
            }
        }
        excluded.forEach(vip -> claimAddress(vip, interfaceName, section));
        builder.version(version)
                .family(family)
                .addresses(ListItem.values(addresses))
                .excludedAddresses(ListItem.values(excluded));
    }

    private void readElectionSettings(HoconSection section, InstanceSpecBuilder builder) {
        boolean isVersion2 = builder.build().version() == VrrpVersion.V2;
        builder.advertisementInterval(
                section.read("advert-interval", isVersion2 ? V2_ADVERTISEMENT_INTERVAL : V3_ADVERTISEMENT_INTERVAL));
        VrrpState initialState =
                section.read("initial-state", ValueType.oneOf(List.of(VrrpState.BACKUP, VrrpState.MASTER)));
        boolean preempt = section.read("preempt", ValueType.BOOLEAN);
        if (!preempt && initialState == VrrpState.MASTER) {
            report.addWarning(
                    WarningReason.MASTER_WITHOUT_PREEMPT,
                    section.path("initial-state"),
                    "with preempt = false, the instance cannot start as MASTER, because that would preempt the"
                            + " current MASTER; it starts as BACKUP");
            initialState = VrrpState.BACKUP;
        }
        builder.initialState(initialState)
                .preempt(preempt)
                .preemptDelay(section.read("preempt-delay", ValueType.duration(Duration.ZERO, MAX_PREEMPT_DELAY)));
    }

    private static void readKernelSettings(HoconSection section, InstanceSpecBuilder builder) {
        InstanceSpec spec = builder.build();
        Duration automaticLifetime = InstanceSpec.automaticVipLifetime(
                spec.version(), spec.priority(), spec.advertisementInterval(), spec.downTimerAdvertisements());
        builder.vipLifetime(readVipLifetime(section, automaticLifetime))
                .promoteSecondaries(section.read("promote-secondaries", ValueType.BOOLEAN))
                .followsInterface(section.read("track-interface", ValueType.BOOLEAN));
    }

    private void readPacketSettings(HoconSection section, InstanceSpecBuilder builder) {
        InstanceSpec spec = builder.build();
        Transport transport = transportReader.read(section, spec.family(), collectAddresses(spec));
        ProtocolOptionsReader.ProtocolOptions protocol = protocolReader.read(section);
        AuthenticationReader.AuthSettings auth = authenticationReader.read(
                section.secretSection("authentication"), spec.version(), spec.advertisementInterval());
        if (protocol.checks().strict()) {
            protocolReader.checkStrict(section, spec, auth.password());
        }
        builder.virtualMac(
                virtualMacReader.read(section, spec.name(), spec.family(), spec.virtualRouterId(), transport));
        builder.transport(transport)
                .rivals(protocol.rivals())
                .receiveChecks(protocol.checks())
                .downTimerAdvertisements(protocol.downTimerAdvertisements())
                .v3ChecksumAsV2(protocol.v3ChecksumAsV2())
                .authentication(auth.password())
                .hmac(auth.hmac())
                .announcements(AnnounceReader.read(section.section("announce")));
    }

    /** Reports a fault if an earlier instance with the same router identity would receive the same advertisements. */
    private void checkRouterIdIsFree(HoconSection section, InstanceSpec spec, List<RouterUser> earlierUsers) {
        Optional<RouterUser> conflict = earlierUsers.stream()
                .filter(other -> other.transport().overlaps(spec.transport()))
                .findFirst();
        conflict.ifPresent(other -> report.addFault(
                FaultReason.DUPLICATE,
                section.path("virtual-router-id"),
                Integer.toString(spec.virtualRouterId()),
                "an ID that no other instance of this address family uses on " + spec.interfaceName()
                        + ", unless both use unicast and have no peer in common; " + other.name()
                        + " already uses it"));
    }

    private VrrpVersion readVersion(HoconSection section, int defaultVersion, IpFamily family) {
        int fallback = family == IpFamily.IPV6 ? 3 : defaultVersion;
        int version = section.readOptional("version", ValueType.integer(2, 3)).orElse(fallback);
        if (version == 2 && family == IpFamily.IPV6) {
            report.addFault(
                    FaultReason.CONFLICT, section.path("version"), "2", "3, because IPv6 addresses need VRRPv3");
            return VrrpVersion.V3;
        }
        return version == 2 ? VrrpVersion.V2 : VrrpVersion.V3;
    }

    private static Set<IpAddress> collectAddresses(InstanceSpec spec) {
        return spec.allAddresses().map(VipAddress::address).collect(Collectors.toSet());
    }

    private void checkAddresses(
            HoconSection section, List<ListItem<VipAddress>> addresses, IpFamily family, VrrpVersion version) {
        String key = section.path("addresses");
        for (ListItem<VipAddress> vip : addresses) {
            if (vip.value().address().family() != family) {
                report.addFault(
                        FaultReason.CONFLICT,
                        vip.path(),
                        vip.value().toString(),
                        "addresses of one family; put the others in excluded-addresses or in a separate instance");
            }
        }
        int max = family == IpFamily.IPV4 ? MAX_IPV4_ADDRESSES : MAX_IPV6_ADDRESSES;
        if (addresses.size() > max) {
            report.addFault(
                    FaultReason.OUT_OF_RANGE,
                    key,
                    addresses.size() + " addresses",
                    "1.." + max + "; put the others in excluded-addresses");
        }
        // Like keepalived, allow VRRPv2 without addresses: all may be excluded, or a hook moves a cloud address.
        boolean empty = section.isEmptyList("addresses");
        if (empty && version == VrrpVersion.V3) {
            report.addFault(
                    FaultReason.OUT_OF_RANGE, key, "[]", "at least one address (only version 2 allows an empty list)");
        }
    }

    /** Registers the instance as the owner of a VIP, and reports a fault if the VIP already has an owner. */
    private void claimAddress(ListItem<VipAddress> vip, String interfaceName, HoconSection section) {
        IpAddress address = vip.value().address();
        virtualAddresses.add(address);
        String device = vip.value().options().device().orElse(interfaceName);
        String owner = ownerByAddress.putIfAbsent(new LinkAddress(device, address), section.path());
        if (owner != null) {
            report.addFault(
                    FaultReason.DUPLICATE,
                    vip.path(),
                    vip.value().toString(),
                    "each address only once; " + (owner.equals(section.path()) ? "this instance" : owner)
                            + " already has it, so two hosts could own it at the same time");
        }
    }

    /** Reads the time after which the kernel removes a VIP that the agent no longer renews; zero for never. */
    private static Duration readVipLifetime(HoconSection section, Duration automatic) {
        return section.read("vip-lifetime", ACCEPTED_LIFETIME, text -> {
            if (ValueType.keyword(text).equals("auto")) {
                return automatic;
            }
            if (ValueType.isOff(text)) {
                return Duration.ZERO;
            }
            Duration lifetime = Durations.parse(text);
            if (lifetime.isZero() || lifetime.toNanosPart() != 0 || lifetime.compareTo(MAX_LIFETIME) > 0) {
                throw new OutOfRangeException(ACCEPTED_LIFETIME);
            }
            return lifetime;
        });
    }
}
