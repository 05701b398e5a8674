package dev.holdfast.vrrp.engine.neighbours;

import dev.holdfast.vrrp.engine.neighbours.AddressClaimDispatcher.ClaimReceiver;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Listens for claims to those addresses of an instance that are on other interfaces than its own. */
public final class OtherInterfaceClaims {
    private final NeighbourServices host;
    private final ClaimReceiver instance;
    private final Map<String, AddressClaimDispatcher> ports = new HashMap<>();
    private @Nullable InstanceSpec seen;

    /** Starts without open sockets. */
    public OtherInterfaceClaims(NeighbourServices host, ClaimReceiver instance) {
        this.host = host;
        this.instance = instance;
    }

    /** Opens, keeps or closes its sockets, as the spec and the links require. */
    public void follow(InstanceSpec spec) {
        if (!spec.equals(seen)) {
            seen = spec;
            Set<String> wanted = instance.addresses().stream()
                    .map(spec::claimsDeviceOf)
                    .filter(device -> !device.equals(spec.interfaceName()))
                    .collect(Collectors.toSet());
            ports.entrySet().removeIf(port -> {
                boolean unused = !wanted.contains(port.getKey());
                if (unused) {
                    port.getValue().close();
                }
                return unused;
            });
            for (String device : wanted) {
                AddressClaimDispatcher port = ports.computeIfAbsent(device, this::open);
                port.addressesChanged();
            }
        }
        ports.forEach((device, port) -> port.follow(host.network().link(device)));
    }

    private AddressClaimDispatcher open(String device) {
        AddressClaimDispatcher port = new AddressClaimDispatcher(host, device);
        port.attach(instance);
        return port;
    }

    /** Closes the sockets. */
    public void close() {
        ports.values().forEach(AddressClaimDispatcher::close);
        ports.clear();
        seen = null;
    }
}
