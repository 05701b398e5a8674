package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.neighbors.AddressClaimDispatcher.ClaimReceiver;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Listens for claims to those VIPs of an instance that are assigned to an interface other than the instance's own. A
 * <em>claim</em> is an ARP packet or a neighbor advertisement in which another host says that it has the VIP. The
 * instance uses claims to detect address conflicts, and to see that its successor has announced the VIPs.
 */
public final class OtherInterfaceClaims {
    private final NeighborServices services;
    private final ClaimReceiver instance;

    /** The dispatcher that owns the sockets on each of the other interfaces, by interface name. */
    private final Map<String, AddressClaimDispatcher> dispatchers = new HashMap<>();

    /** The spec from which the interfaces were last chosen. */
    private @Nullable InstanceSpec appliedSpec;

    /** Starts without open sockets. */
    public OtherInterfaceClaims(NeighborServices services, ClaimReceiver instance) {
        this.services = services;
        this.instance = instance;
    }

    /** Opens or closes sockets to match the spec and the current links. */
    public void reconcile(InstanceSpec spec) {
        if (!spec.equals(appliedSpec)) {
            appliedSpec = spec;
            // The instance's VIPs only change together with its spec, which also names the interface to watch for each.
            Set<String> wanted = instance.addresses().stream()
                    .map(spec::conflictDeviceOf)
                    .filter(device -> !device.equals(spec.interfaceName()))
                    .collect(Collectors.toSet());
            dispatchers.entrySet().removeIf(dispatcher -> {
                boolean unused = !wanted.contains(dispatcher.getKey());
                if (unused) {
                    dispatcher.getValue().close();
                }
                return unused;
            });
            for (String device : wanted) {
                AddressClaimDispatcher dispatcher = dispatchers.computeIfAbsent(device, this::open);
                dispatcher.addressesChanged();
            }
        }
        dispatchers.forEach(
                (device, dispatcher) -> dispatcher.updateLink(services.network().link(device)));
    }

    private AddressClaimDispatcher open(String device) {
        AddressClaimDispatcher dispatcher = new AddressClaimDispatcher(services, device);
        dispatcher.attach(instance);
        return dispatcher;
    }

    /** Closes the sockets. */
    public void close() {
        dispatchers.values().forEach(AddressClaimDispatcher::close);
        dispatchers.clear();
        appliedSpec = null;
    }
}
