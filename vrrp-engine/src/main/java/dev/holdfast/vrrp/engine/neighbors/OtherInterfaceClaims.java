package dev.holdfast.vrrp.engine.neighbors;

import dev.holdfast.vrrp.engine.neighbors.AddressClaimDispatcher.ClaimReceiver;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Listens for claims to those VIPs of an instance that are assigned to other interfaces than the instance's own. */
public final class OtherInterfaceClaims {
    private final NeighborServices services;
    private final ClaimReceiver instance;
    private final Map<String, AddressClaimDispatcher> dispatchers = new HashMap<>();
    private @Nullable InstanceSpec seen;

    /** Starts without open sockets. */
    public OtherInterfaceClaims(NeighborServices services, ClaimReceiver instance) {
        this.services = services;
        this.instance = instance;
    }

    /** Opens or closes sockets to match the spec and the current links. */
    public void updateLink(InstanceSpec spec) {
        if (!spec.equals(seen)) {
            seen = spec;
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
        seen = null;
    }
}
