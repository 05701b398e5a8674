package dev.holdfast.vrrp.engine.spec;

import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.fsm.TimerMath;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.net.IpFamily;
import dev.holdfast.vrrp.wire.Advertisement;
import dev.holdfast.vrrp.wire.Authentication;
import dev.holdfast.vrrp.wire.HmacSettings;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One VRRP instance as configured. The engine compares specs to see what a reload changed.
 *
 * @param name unique among the instances of this host
 * @param interfaceName the network interface that advertisements use and that holds the addresses; it may appear later
 * @param virtualRouterId 1..255
 * @param version the protocol's version; IPv6 implies 3
 * @param family the family of the advertisements and of the advertised addresses
 * @param priority 1..255; 255 is the owner of the addresses
 * @param advertisementInterval version 2: whole seconds 1..255; version 3: 10 ms..40.95 s in steps of 10 ms
 * @param downTimerAdvertisements after how many missed advertisements, and the skew, a BACKUP takes over, 1..100
 * @param initialState BACKUP or MASTER; MASTER marks the preferred holder, which always preempts, without a delay. With
 *     either value, every router except the owner starts as BACKUP
 * @param preempt whether a higher priority takes the role from a running MASTER
 * @param preemptDelay how long to wait before that, 0..1000 s
 * @param addresses the virtual addresses that advertisements carry, in the order of the configuration
 * @param excludedAddresses held like the others and not advertised
 * @param transport multicast or unicast
 * @param authentication version 2 only; none for version 3
 * @param promoteSecondaries whether promote_secondaries is set on the interfaces of its addresses while the instance
 *     runs
 * @param followsInterface whether the instance is in FAULT while its interface is down or without a carrier
 * @param vipLifetime how long the kernel keeps the addresses without a renewal, whole seconds; zero: for ever
 * @param announcements how the addresses are announced
 * @param hmac signs and verifies the advertisements, of either version
 * @param rivals how a MASTER answers other MASTERs
 * @param receiveChecks what else is checked of advertisements
 * @param v3ChecksumAsV2 whether the checksum of version 3 over IPv4 leaves out the pseudo-header, as some routers want
 *     it
 * @param number as in {@link RouterId}
 * @param virtualMac the Ethernet address that moves with the addresses; empty: they are at the interface's own
 */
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
        Optional<VirtualMac> virtualMac) {
    public InstanceSpec {
        addresses = List.copyOf(addresses);
        excludedAddresses = List.copyOf(excludedAddresses);
    }

    /** The same instance, whose advertisements go to other peers or are signed in another way. */
    public InstanceSpec with(Transport newTransport, Optional<HmacSettings> newHmac) {
        return new InstanceSpec(
                name,
                interfaceName,
                virtualRouterId,
                version,
                family,
                priority,
                advertisementInterval,
                downTimerAdvertisements,
                initialState,
                preempt,
                preemptDelay,
                addresses,
                excludedAddresses,
                newTransport,
                authentication,
                promoteSecondaries,
                followsInterface,
                vipLifetime,
                announcements,
                newHmac,
                rivals,
                receiveChecks,
                v3ChecksumAsV2,
                number,
                virtualMac);
    }

    /** The identity of the virtual router, independent of the name; unique on a host. */
    public RouterId id() {
        return new RouterId(interfaceName, family, virtualRouterId, number);
    }

    /** The advertised addresses, then the excluded ones. */
    public Stream<VipAddress> allAddresses() {
        return Stream.concat(addresses.stream(), excludedAddresses.stream());
    }

    /** The interface that one of its addresses goes on: the one that the address names, or that of the virtual MAC. */
    public String deviceOf(VipAddress vip) {
        return vip.options()
                .device()
                .or(() -> virtualMac.map(VirtualMac::interfaceName))
                .orElse(interfaceName);
    }

    /**
     * The interface on which to watch for other holders of an address. With a virtual MAC it is the parent: a switch
     * would not deliver another MASTER's answer to the shared MAC.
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
     * Master_Down_Interval, rounded up to whole seconds. A dead or hung MASTER then loses its addresses about when another router takes them, and a
     * healthy one keeps them.
     */
    public static Duration automaticVipLifetime(VrrpVersion version, int priority, Duration advertisementInterval) {
        long nanos = TimerMath.masterDownNanos(version, priority, advertisementInterval.toNanos());
        return Duration.ofSeconds(Math.ceilDiv(nanos, 1_000_000_000L));
    }

    /** Starts with the defaults: version 2 over IPv4, priority 100, one advertisement a second, multicast, preempting. */
    public static Builder builder(String name, String interfaceName, int virtualRouterId) {
        return new Builder(name, interfaceName, virtualRouterId);
    }

    /** Builds a spec; unset values keep their defaults. The methods match the record's components. */
    public static final class Builder {
        private final String name;
        private final String interfaceName;
        private final int virtualRouterId;
        private VrrpVersion version = VrrpVersion.V2;
        private IpFamily family = IpFamily.IPV4;
        private int priority = 100;
        private Duration advertisementInterval = Duration.ofSeconds(1);
        private int downTimerAdvertisements = RouterSettings.DEFAULT_DOWN_TIMER_ADVERTISEMENTS;
        private VrrpState initialState = VrrpState.BACKUP;
        private boolean preempt = true;
        private Duration preemptDelay = Duration.ZERO;
        private List<VipAddress> addresses = List.of();
        private List<VipAddress> excludedAddresses = List.of();
        private Transport transport = new Transport.Multicast(Optional.empty());
        private Authentication authentication = new Authentication.None();
        private Optional<HmacSettings> hmac = Optional.empty();
        private boolean promoteSecondaries = true;
        private boolean followsInterface = true;
        private @Nullable Duration vipLifetime;
        private AnnounceSpec announcements = AnnounceSpec.DEFAULT;
        private Optional<VirtualMac> virtualMac = Optional.empty();

        private RivalPolicy rivals = RivalPolicy.DEFAULT;
        private ReceiveChecks receiveChecks = ReceiveChecks.DEFAULT;
        private boolean v3ChecksumAsV2;
        private int number;

        private Builder(String name, String interfaceName, int virtualRouterId) {
            this.name = name;
            this.interfaceName = interfaceName;
            this.virtualRouterId = virtualRouterId;
        }

        public Builder version(VrrpVersion value) {
            version = value;
            return this;
        }

        public Builder family(IpFamily value) {
            family = value;
            return this;
        }

        public Builder priority(int value) {
            priority = value;
            return this;
        }

        public Builder advertisementInterval(Duration value) {
            advertisementInterval = value;
            return this;
        }

        public Builder downTimerAdvertisements(int value) {
            downTimerAdvertisements = value;
            return this;
        }

        public Builder initialState(VrrpState value) {
            initialState = value;
            return this;
        }

        public Builder preempt(boolean value) {
            preempt = value;
            return this;
        }

        public Builder preemptDelay(Duration value) {
            preemptDelay = value;
            return this;
        }

        public Builder addresses(List<VipAddress> value) {
            addresses = value;
            return this;
        }

        public Builder excludedAddresses(List<VipAddress> value) {
            excludedAddresses = value;
            return this;
        }

        public Builder transport(Transport value) {
            transport = value;
            return this;
        }

        public Builder authentication(Authentication value) {
            authentication = value;
            return this;
        }

        public Builder hmac(Optional<HmacSettings> value) {
            hmac = value;
            return this;
        }

        public Builder promoteSecondaries(boolean value) {
            promoteSecondaries = value;
            return this;
        }

        public Builder followsInterface(boolean value) {
            followsInterface = value;
            return this;
        }

        /** Without it, {@link #automaticVipLifetime}. */
        public Builder vipLifetime(Duration value) {
            vipLifetime = value;
            return this;
        }

        public Builder announcements(AnnounceSpec value) {
            announcements = value;
            return this;
        }

        public Builder rivals(RivalPolicy value) {
            rivals = value;
            return this;
        }

        public Builder receiveChecks(ReceiveChecks value) {
            receiveChecks = value;
            return this;
        }

        public Builder v3ChecksumAsV2(boolean value) {
            v3ChecksumAsV2 = value;
            return this;
        }

        public Builder number(int value) {
            number = value;
            return this;
        }

        public Builder virtualMac(VirtualMac value) {
            virtualMac = Optional.of(value);
            return this;
        }

        public InstanceSpec build() {
            return new InstanceSpec(
                    name,
                    interfaceName,
                    virtualRouterId,
                    version,
                    family,
                    priority,
                    advertisementInterval,
                    downTimerAdvertisements,
                    initialState,
                    preempt,
                    preemptDelay,
                    addresses,
                    excludedAddresses,
                    transport,
                    authentication,
                    promoteSecondaries,
                    followsInterface,
                    vipLifetime != null ? vipLifetime : automaticVipLifetime(version, priority, advertisementInterval),
                    announcements,
                    hmac,
                    rivals,
                    receiveChecks,
                    v3ChecksumAsV2,
                    number,
                    virtualMac);
        }
    }

    /**
     * How a MASTER answers the advertisements of another one; see {@link dev.holdfast.vrrp.fsm.RouterSettings}.
     *
     * @param lowerPriorityNoAdvertisement send no advertisement in reply to a lower priority
     * @param higherPrioritySendAdvertisement send a last advertisement in reply to a higher priority
     */
    public record RivalPolicy(boolean lowerPriorityNoAdvertisement, boolean higherPrioritySendAdvertisement) {
        /** Answers every other MASTER, also one that wins. */
        public static final RivalPolicy DEFAULT = new RivalPolicy(false, true);
    }

    /**
     * Optional checks of received advertisements.
     *
     * @param strict refuse advertisements with a different address list or a destination other than the group; otherwise a
     *     different list is only reported
     * @param skipKnownSender the addresses are not compared again in an advertisement of the router that sent the last one
     */
    public record ReceiveChecks(boolean strict, boolean skipKnownSender) {
        /** Compares the addresses of every advertisement and only reports differences. */
        public static final ReceiveChecks DEFAULT = new ReceiveChecks(false, false);
    }
}
