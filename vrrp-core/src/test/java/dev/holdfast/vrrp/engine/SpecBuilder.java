package dev.holdfast.vrrp.engine;

import dev.holdfast.vrrp.engine.spec.AnnounceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.ReceiveChecks;
import dev.holdfast.vrrp.engine.spec.InstanceSpec.RivalPolicy;
import dev.holdfast.vrrp.engine.spec.InstanceSpecBuilder;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.spec.VirtualMac;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.HmacKey;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.HmacSettings.HmacMode;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Builds an instance spec for tests. The defaults are VRID 51, priority 100, version 2, an interval of one second, and
 * 10.77.0.100/24 on eth0.
 */
public final class SpecBuilder {
    Optional<HmacSettings> hmac = Optional.empty();
    String name = "VI_1";
    String interfaceName = "eth0";
    int virtualRouterId = 51;
    int number;
    VrrpVersion version = VrrpVersion.V2;
    IpFamily family = IpFamily.IPV4;
    int priority = 100;
    public Duration advertisementInterval = Duration.ofSeconds(1);
    boolean preempt = true;
    List<VipAddress> addresses = List.of(VipAddress.parse("10.77.0.100/24"));
    List<VipAddress> excluded = List.of();
    Transport transport = new Transport.Multicast(Optional.empty());
    Authentication authentication = new Authentication.None();
    boolean promoteSecondaries = true;
    boolean followsInterface = true;
    RivalPolicy rivals = RivalPolicy.DEFAULT;
    ReceiveChecks checks = ReceiveChecks.DEFAULT;
    Optional<Duration> vipLifetime = Optional.empty();
    Optional<VirtualMac.Transmit> virtualMac = Optional.empty();
    AnnounceSpec announcements = AnnounceSpec.DEFAULT;

    public static SpecBuilder spec() {
        return new SpecBuilder();
    }

    SpecBuilder name(String value) {
        name = value;
        return this;
    }

    SpecBuilder vrid(int value) {
        virtualRouterId = value;
        return this;
    }

    SpecBuilder on(String value) {
        interfaceName = value;
        return this;
    }

    SpecBuilder priority(int value) {
        priority = value;
        return this;
    }

    public SpecBuilder v3(Duration interval) {
        version = VrrpVersion.V3;
        advertisementInterval = interval;
        return this;
    }

    /** Switches to IPv6, with the VIP fd00:77::100/64. */
    SpecBuilder ipv6(Duration interval) {
        family = IpFamily.IPV6;
        return v3(interval).addresses("fd00:77::100/64");
    }

    public SpecBuilder addresses(String... values) {
        addresses = Stream.of(values).map(VipAddress::parse).toList();
        return this;
    }

    /** Adds VIPs, which may have options. */
    SpecBuilder and(VipAddress... more) {
        addresses = Stream.concat(addresses.stream(), Stream.of(more)).toList();
        return this;
    }

    SpecBuilder excluded(String... values) {
        excluded = Stream.of(values).map(VipAddress::parse).toList();
        return this;
    }

    SpecBuilder ignoreInterface() {
        followsInterface = false;
        return this;
    }

    SpecBuilder leaveSecondaries() {
        promoteSecondaries = false;
        return this;
    }

    SpecBuilder noPreempt() {
        preempt = false;
        return this;
    }

    public SpecBuilder pass(String password) {
        authentication = new Authentication.Pass(password);
        return this;
    }

    /** Overrides the automatic VIP lifetime. Zero means that the VIPs never expire. */
    public SpecBuilder vipLifetime(Duration value) {
        vipLifetime = Optional.of(value);
        return this;
    }

    /** Uses the virtual MAC for the instance's address family and VRID. */
    SpecBuilder virtualMac(VirtualMac.Transmit transmit) {
        virtualMac = Optional.of(transmit);
        return this;
    }

    SpecBuilder virtualMac() {
        return virtualMac(VirtualMac.Transmit.VIRTUAL);
    }

    public SpecBuilder unicast(String... peers) {
        transport = new Transport.Unicast(
                Optional.empty(), Stream.of(peers).map(IpAddress::parse).toList());
        return this;
    }

    /** Makes a unicast instance also accept advertisements from hosts that are not its peers. */
    public SpecBuilder acceptAnySender() {
        Transport.Unicast unicast = (Transport.Unicast) transport;
        transport = new Transport.Unicast(unicast.source(), unicast.peers(), unicast.hopLimit(), false, false);
        return this;
    }

    SpecBuilder source(String value) {
        Optional<IpAddress> source = Optional.of(IpAddress.parse(value));
        transport = switch (transport) {
            case Transport.Multicast multicast -> new Transport.Multicast(source, multicast.group());
            case Transport.Unicast unicast ->
                new Transport.Unicast(source, unicast.peers(), unicast.hopLimit(), unicast.peersOnly(), false);
        };
        return this;
    }

    public SpecBuilder group(String value) {
        transport = new Transport.Multicast(transport.source(), Optional.of(IpAddress.parse(value)));
        return this;
    }

    /** Uses unicast to one peer, with the TTL to send and the range of TTLs to accept. */
    public SpecBuilder unicast(String peer, int ttl, int minTtl, int maxTtl) {
        transport = new Transport.Unicast(
                Optional.empty(), List.of(new Transport.Peer(IpAddress.parse(peer), minTtl, maxTtl)), ttl, true, false);
        return this;
    }

    SpecBuilder rivals(RivalPolicy value) {
        rivals = value;
        return this;
    }

    public SpecBuilder checks(boolean strict, boolean skipKnownSender) {
        checks = new ReceiveChecks(strict, skipKnownSender);
        return this;
    }

    SpecBuilder announcements(AnnounceSpec value) {
        announcements = value;
        return this;
    }

    /** Sets the number that distinguishes instances with the same virtual router ID. */
    SpecBuilder number(int value) {
        number = value;
        return this;
    }

    SpecBuilder signed() {
        hmac = Optional.of(new HmacSettings(List.of(new HmacKey(1, new byte[32])), 1, HmacMode.ENFORCE, 5));
        return this;
    }

    public InstanceSpec build() {
        InstanceSpecBuilder spec = InstanceSpec.builder(name, interfaceName, virtualRouterId)
                .number(number)
                .version(version)
                .family(family)
                .priority(priority)
                .advertisementInterval(advertisementInterval)
                .preempt(preempt)
                .addresses(addresses)
                .excludedAddresses(excluded)
                .transport(transport)
                .rivals(rivals)
                .hmac(hmac)
                .receiveChecks(checks)
                .authentication(authentication)
                .announcements(announcements);
        spec.promoteSecondaries(promoteSecondaries).followsInterface(followsInterface);
        vipLifetime.ifPresent(spec::vipLifetime);
        spec.virtualMac(virtualMac.map(transmit -> new VirtualMac(
                VirtualMac.nameOf(family, virtualRouterId), VirtualMac.addressOf(family, virtualRouterId), transmit)));
        return spec.build();
    }
}
