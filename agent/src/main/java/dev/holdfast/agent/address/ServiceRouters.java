package dev.holdfast.agent.address;

import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.fsm.RouterSettings;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.wire.VrrpVersion;
import java.math.BigInteger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Makes a virtual router for each allowed address, after the model of a configured one. Pure. */
public final class ServiceRouters {
    /** No configured instance has a space in its name. */
    private static final String PREFIX = "address ";
    /** The interval is short because a successor waits for a part of it after a container has crashed. */
    private static final Duration ADVERT_INTERVAL = Duration.ofMillis(200);
    /** A silent holder gets the same three seconds as with VRRP's defaults, so that a short freeze moves nothing. */
    private static final int MISSED_ADVERTS = 15;
    /** The kernel must keep the address for as long as the other hosts wait. */
    private static final Duration LIFETIME = Duration.ofSeconds(4);

    private ServiceRouters() {}

    /** {@return whether an instance was made here} Its FAULT only means that the service runs elsewhere, and its MASTER does not heal. */
    public static boolean isOne(String name) {
        return name.startsWith(PREFIX);
    }

    /** {@return the routers, with their models' peers and keys} An address or an id that another instance has gets none. */
    public static List<InstanceSpec> of(List<InstanceSpec> configured, List<AllowedAddress> allowed) {
        List<InstanceSpec> all = new ArrayList<>(configured);
        for (AllowedAddress entry : allowed) {
            IpAddress address = IpAddress.parse(entry.address());
            model(configured, address)
                    .map(model -> router(model, address, entry.routerId()))
                    .filter(made -> all.stream()
                            .noneMatch(
                                    other -> has(other, address) || other.id().equals(made.id())))
                    .ifPresent(all::add);
        }
        return List.copyOf(all.subList(configured.size(), all.size()));
    }

    /** {@return whether the address is one of the instance's} */
    public static boolean has(InstanceSpec spec, IpAddress address) {
        return Stream.concat(spec.addresses().stream(), spec.excludedAddresses().stream())
                .anyMatch(vip -> vip.address().equals(address));
    }

    /** {@return the instance whose address shares the longest prefix with this one} */
    static Optional<InstanceSpec> model(List<InstanceSpec> configured, IpAddress address) {
        BigInteger wanted = new BigInteger(1, address.toBytes());
        return configured.stream()
                .filter(spec -> spec.family() == address.family())
                .min(Comparator.comparingInt(spec -> spec.addresses().stream()
                        .mapToInt(vip -> new BigInteger(1, vip.address().toBytes())
                                .xor(wanted)
                                .bitLength())
                        .min()
                        .orElse(Integer.MAX_VALUE)));
    }

    private static InstanceSpec router(InstanceSpec model, IpAddress address, int id) {
        // A link that needs more patience, such as Wi-Fi, keeps its pace.
        boolean lossy = model.downTimerAdverts() > RouterSettings.DEFAULT_DOWN_TIMER_ADVERTS;
        return InstanceSpec.builder(PREFIX + address, model.interfaceName(), id)
                .version(VrrpVersion.V3)
                .family(address.family())
                .priority(Math.min(model.priority(), RouterSettings.OWNER_PRIORITY - 1))
                .advertInterval(lossy ? Duration.ofSeconds(1) : ADVERT_INTERVAL)
                .downTimerAdverts(lossy ? model.downTimerAdverts() : MISSED_ADVERTS)
                .vipLifetime(LIFETIME)
                // Each move resets the open connections.
                .preempt(false)
                // Without a prefix, the host never takes it as its own source address.
                .addresses(List.of(VipAddress.parse(address.toString())))
                .transport(model.transport())
                .hmac(model.hmac())
                .announcements(model.announcements())
                .build();
    }
}
