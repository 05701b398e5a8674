package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.election.TimerMath;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.VrrpVersion;
import io.soabase.recordbuilder.core.RecordBuilder;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The configuration of one VRRP instance. The engine compares specs to find out what a reload has changed.
 *
 * @param name a name that is unique among this host's instances
 * @param interfaceName the interface for the advertisements and the VIPs, which does not have to exist yet
 * @param virtualRouterId 1..255
 * @param version the protocol version, which must be 3 for IPv6
 * @param family the family of the advertisements and of the advertised addresses
 * @param priority 1..255, where 255 marks the address owner
 * @param advertisementInterval version 2: whole seconds 1..255; version 3: 10 ms..40.95 s in steps of 10 ms
 * @param downTimerAdvertisements the number of missed advertisements after which a BACKUP takes over, 1..100
 * @param initialState BACKUP, or MASTER for the preferred host, which always preempts without a delay. In both cases,
 *     every router except the address owner starts as BACKUP
 * @param preempt whether to take over from a MASTER with a lower priority
 * @param preemptDelay how long to wait before preempting, 0..1000 s
 * @param addresses the advertised VIPs, in the order of the configuration
 * @param excludedAddresses further VIPs, which fail over with the others but are not listed in advertisements
 * @param transport multicast or unicast
 * @param authentication version 2 only; none for version 3
 * @param promoteSecondaries whether promote_secondaries is set on the interfaces of its addresses while the instance
 *     runs
 * @param followsInterface whether the instance is in FAULT while its interface is down or has no carrier
 * @param vipLifetime how long the kernel keeps a VIP that is not renewed, in whole seconds, or zero for no limit
 * @param announcements the settings for gratuitous ARP and unsolicited neighbor advertisements
 * @param hmac the settings for signing and verifying advertisements, if any
 * @param rivals how a MASTER responds to other MASTERs
 * @param receiveChecks the optional checks of received advertisements
 * @param v3ChecksumAsV2 whether the version 3 checksum over IPv4 omits the pseudo-header, as some routers require
 * @param number distinguishes instances that share a virtual router ID; see {@link RouterId}
 * @param virtualMac the MAC address that fails over with the VIPs, or empty to use the interface's own
 */
@RecordBuilder
public record InstanceSpec(
        String name,
        String interfaceName,
        int virtualRouterId,
        VrrpVersion version,
        IpFamily family,
        int priority,
        Duration advertisementInterval,
        int downTimerAdvertisements,
        VrrpState initialState,
        boolean preempt,
        Duration preemptDelay,
        List<VipAddress> addresses,
        List<VipAddress> excludedAddresses,
        Transport transport,
        Authentication authentication,
        boolean promoteSecondaries,
        boolean followsInterface,
        Duration vipLifetime,
        AnnounceSpec announcements,
        Optional<HmacSettings> hmac,
        RivalPolicy rivals,
        ReceiveChecks receiveChecks,
        boolean v3ChecksumAsV2,
        int number,
        Optional<VirtualMac> virtualMac)
        implements InstanceSpecBuilder.With {

    private static final Duration USUAL_DOWN_TIMER = Duration.ofSeconds(3);

    /** The automatic VIP lifetime at the default advertisement interval. */
    private static final long USUAL_VIP_LIFETIME_SECONDS = 4;

    /** Stands for the {@link #automaticVipLifetime} in a builder, whose other settings may still change. */
    private static final Duration AUTOMATIC_VIP_LIFETIME = Duration.ofSeconds(Long.MIN_VALUE);

    public InstanceSpec {
        if (vipLifetime.equals(AUTOMATIC_VIP_LIFETIME)) {
            vipLifetime = automaticVipLifetime(version, priority, advertisementInterval, downTimerAdvertisements);
        }
        addresses = List.copyOf(addresses);
        excludedAddresses = List.copyOf(excludedAddresses);
    }

    /** Returns the virtual router's identity, which is unique on a host and independent of the instance's name. */
    public RouterId id() {
        return new RouterId(interfaceName, family, virtualRouterId, number);
    }

    /** Returns how long a BACKUP waits for an advertisement, without the skew time. */
    public Duration downTimer() {
        return advertisementInterval.multipliedBy(downTimerAdvertisements);
    }

    /**
     * Returns whether a BACKUP tolerates both more missed advertisements and a longer silence than by default, as it
     * must on a lossy link such as Wi-Fi. Many advertisements at a short interval do not qualify.
     */
    public boolean hasExtendedDownTimer() {
        return downTimerAdvertisements > RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS
                && downTimer().compareTo(USUAL_DOWN_TIMER) > 0;
    }

    /** Returns the advertised VIPs, followed by the excluded ones. */
    public Stream<VipAddress> allAddresses() {
        return Stream.concat(addresses.stream(), excludedAddresses.stream());
    }

    /** Returns the interface for a VIP: its own device if it has one, or else the virtual MAC's or the instance's. */
    public String deviceOf(VipAddress vip) {
        return vip.options()
                .device()
                .or(() -> virtualMac.map(VirtualMac::interfaceName))
                .orElse(interfaceName);
    }

    /**
     * Returns the interface on which to detect conflicts for a VIP. This is never the virtual MAC's interface, because
     * a switch would not forward another MASTER's response to a MAC address that both hosts use.
     */
    public String conflictDeviceOf(VipAddress vip) {
        return vip.options().device().orElse(interfaceName);
    }

    /**
     * Builds the advertisement with a priority.
     *
     * @throws IllegalArgumentException if a value is out of range
     */
    public Advertisement advertisement(int withPriority) {
        return new Advertisement(
                version,
                virtualRouterId,
                withPriority,
                advertisementInterval.toNanos(),
                addresses.stream().map(VipAddress::address).toList(),
                authentication);
    }

    /**
     * Returns the default VIP lifetime, which is Master_Down_Interval rounded up to whole seconds. A MASTER that has
     * crashed or hangs then loses its VIPs at about the time that another router takes over. A lifetime below the
     * usual four seconds is extended by one, so that faster advertisements do not require more frequent renewals.
     */
    public static Duration automaticVipLifetime(
            VrrpVersion version, int priority, Duration advertisementInterval, int downTimerAdvertisements) {
        long nanos =
                TimerMath.masterDownNanos(version, priority, advertisementInterval.toNanos(), downTimerAdvertisements);
        long seconds = Math.ceilDiv(nanos, 1_000_000_000L);
        return Duration.ofSeconds(seconds < USUAL_VIP_LIFETIME_SECONDS ? seconds + 1 : seconds);
    }

    /**
     * Returns a builder with the defaults: version 2, IPv4 multicast, priority 100, a 1 s interval, preemption, and the
     * {@link #automaticVipLifetime}.
     */
    public static InstanceSpecBuilder builder(String name, String interfaceName, int virtualRouterId) {
        return InstanceSpecBuilder.builder()
                .name(name)
                .interfaceName(interfaceName)
                .virtualRouterId(virtualRouterId)
                .version(VrrpVersion.V2)
                .family(IpFamily.IPV4)
                .priority(100)
                .advertisementInterval(Duration.ofSeconds(1))
                .downTimerAdvertisements(RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS)
                .initialState(VrrpState.BACKUP)
                .preempt(true)
                .preemptDelay(Duration.ZERO)
                .addresses(List.of())
                .excludedAddresses(List.of())
                .transport(new Transport.Multicast(Optional.empty()))
                .authentication(new Authentication.None())
                .promoteSecondaries(true)
                .followsInterface(true)
                .vipLifetime(AUTOMATIC_VIP_LIFETIME)
                .announcements(AnnounceSpec.DEFAULT)
                .hmac(Optional.empty())
                .rivals(RivalPolicy.DEFAULT)
                .receiveChecks(ReceiveChecks.DEFAULT)
                .virtualMac(Optional.empty());
    }

    /**
     * How a MASTER responds to another MASTER's advertisements; see {@link dev.holdfast.vrrp.election.RouterSettings}.
     *
     * @param lowerPriorityNoAdvertisement send no advertisement in reply to a lower priority
     * @param higherPrioritySendAdvertisement send a last advertisement in reply to a higher priority
     */
    public record RivalPolicy(boolean lowerPriorityNoAdvertisement, boolean higherPrioritySendAdvertisement) {
        /** Responds to every other MASTER, including one with a higher priority. */
        public static final RivalPolicy DEFAULT = new RivalPolicy(false, true);
    }

    /**
     * The optional checks of received advertisements.
     *
     * @param strict whether to reject advertisements that list different VIPs or were not sent to the multicast group.
     *     Otherwise, a different list is only reported
     * @param skipKnownSender whether to skip comparing the VIPs if the sender is the same as that of the last
     *     advertisement
     */
    public record ReceiveChecks(boolean strict, boolean skipKnownSender) {
        /** Compares the addresses of every advertisement and only reports differences. */
        public static final ReceiveChecks DEFAULT = new ReceiveChecks(false, false);
    }
}
