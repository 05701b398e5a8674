package dev.holdfast.agent.failover.vrrp;

import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.vrrp.election.RouterSettings;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Generates a VRRP instance, called a service router, for each service VIP, which a service claims with the
 * {@code holdfast.address} label. A service router copies its interface, peers and keys from the closest configured
 * instance, its template. All methods are pure functions.
 */
public final class ServiceRouters {
    /** The space prevents name clashes, because configured instance names cannot contain one. */
    private static final String NAME_PREFIX = "address ";

    /**
     * When a container crashes, its host resigns as MASTER, and a BACKUP takes over after a fraction of this
     * interval (VRRP's skew time). So a short interval speeds up that failover.
     */
    private static final Duration ADVERTISEMENT_INTERVAL = Duration.ofMillis(200);
    /**
     * Gives an unresponsive MASTER the same three seconds as VRRP's defaults, so that a short pause causes no
     * failover.
     */
    private static final int MISSED_ADVERTISEMENTS = 15;

    /** A hung MASTER loses the VIP at about the time when a wired host takes it, even if it waits longer itself. */
    private static final Duration VIP_LIFETIME = Duration.ofSeconds(4);

    private ServiceRouters() {}

    /**
     * Returns whether an instance name belongs to a service router. Such an instance is in FAULT whenever its service
     * runs on another host, and being its MASTER does not entitle a host to recover the Swarm.
     */
    public static boolean isServiceRouter(String name) {
        return name.startsWith(NAME_PREFIX);
    }

    /**
     * Returns a service router for each allowed VIP. A VIP is skipped if another instance already uses it or its router
     * ID, or if no configured instance has its IP family.
     *
     * @param configured the instances in the configuration file
     * @param allowed the VIPs that were permitted with {@code holdfast address allow}
     */
    public static List<InstanceSpec> of(List<InstanceSpec> configured, List<AllowedAddress> allowed) {
        List<InstanceSpec> instances = new ArrayList<>(configured);
        for (AllowedAddress entry : allowed) {
            IpAddress address = IpAddress.parse(entry.address());
            findTemplate(configured, address)
                    .map(template -> createRouter(template, address, entry.routerId()))
                    .filter(router -> instances.stream()
                            .noneMatch(other ->
                                    hasAddress(other, address) || other.id().equals(router.id())))
                    .ifPresent(instances::add);
        }
        return List.copyOf(instances.subList(configured.size(), instances.size()));
    }

    /** Returns whether the address is one of the instance's VIPs. */
    public static boolean hasAddress(InstanceSpec spec, IpAddress address) {
        return spec.allAddresses().anyMatch(vip -> vip.address().equals(address));
    }

    /** Returns the configured instance whose VIP shares the longest prefix with the given address. */
    public static Optional<InstanceSpec> findTemplate(List<InstanceSpec> configured, IpAddress address) {
        return configured.stream()
                .filter(spec -> spec.family() == address.family())
                .min(Comparator.comparingInt(spec -> distance(spec, address)));
    }

    /** Returns the number of bits after the longest prefix that the address shares with an address of the instance. */
    private static int distance(InstanceSpec spec, IpAddress address) {
        BigInteger bits = new BigInteger(1, address.toBytes());
        return spec.addresses().stream()
                .map(vip -> new BigInteger(1, vip.address().toBytes()))
                .mapToInt(vipBits -> vipBits.xor(bits).bitLength())
                .min()
                .orElse(Integer.MAX_VALUE);
    }

    private static InstanceSpec createRouter(InstanceSpec template, IpAddress address, int id) {
        // On a lossy link, such as Wi-Fi, the router waits as long as its template. The interval must be the same on
        // all hosts, because a BACKUP multiplies its own count by the interval of the MASTER.
        boolean lossy = template.hasExtendedDownTimer();
        int missed = Math.clamp(
                Math.ceilDiv(template.downTimer().toMillis(), ADVERTISEMENT_INTERVAL.toMillis()),
                MISSED_ADVERTISEMENTS,
                RouterSettings.MAX_DOWN_TIMER_ADVERTISEMENTS);
        return InstanceSpec.builder(NAME_PREFIX + address, template.interfaceName(), id)
                .version(VrrpVersion.V3)
                .family(address.family())
                .priority(Math.min(template.priority(), RouterSettings.OWNER_PRIORITY - 1))
                .advertisementInterval(ADVERTISEMENT_INTERVAL)
                .downTimerAdvertisements(lossy ? missed : MISSED_ADVERTISEMENTS)
                .vipLifetime(VIP_LIFETIME)
                // Avoid needless failovers, because each one resets the open connections.
                .preempt(false)
                // Without a subnet prefix, the kernel never picks the address as the source of outgoing connections.
                .addresses(List.of(VipAddress.parse(address.toString())))
                .transport(template.transport())
                .hmac(template.hmac())
                .announcements(template.announcements())
                .build();
    }
}
