package dev.holdfast.agent.cluster;

import dev.holdfast.agent.failover.vrrp.ServiceRouters;
import dev.holdfast.agent.failover.vrrp.VrrpEngineApi;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.EngineException;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.net.IpAddress;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Reads from the VRRP engine which other hosts send advertisements. Agents may run on those hosts, so peer discovery
 * tries their addresses.
 */
public final class AdvertisementSenders {
    private final VrrpEngineApi engine;
    private final Duration timeout;

    AdvertisementSenders(VrrpEngineApi engine, Duration timeout) {
        this.engine = engine;
        this.timeout = timeout;
    }

    /** Returns the MASTERs of the instances in which this host is BACKUP. */
    Set<InetAddress> masters() {
        return collect(instance -> instance.state() == VrrpState.BACKUP ? instance.masterAddress() : Optional.empty());
    }

    /** Returns the latest senders of advertisements that were signed with the cluster token. */
    Set<InetAddress> signers(List<InstanceSpec> configuredInstances) {
        // A signature with an instance's own key does not show that the sender has the cluster token.
        Set<String> withOwnKeys = configuredInstances.stream()
                .filter(spec -> spec.hmac().isPresent())
                .map(InstanceSpec::name)
                .collect(Collectors.toSet());
        return collect(
                instance -> withOwnKeys.contains(instance.spec().name()) ? Optional.empty() : instance.lastSigner());
    }

    /** Returns the addresses of other hosts that also claim to be MASTER of one of this host's instances. */
    public static List<InetAddress> competingMasters(VrrpEngineApi engine) {
        return engine.tryStatus().orElse(List.of()).stream()
                .flatMap(instance -> instance.rival().stream()
                        .map(rival -> withScope(rival, instance.spec().interfaceName())))
                .distinct()
                .toList();
    }

    /** Collects one remote address from the status of each configured instance, ignoring {@link ServiceRouters}. */
    private Set<InetAddress> collect(Function<InstanceStatus, Optional<IpAddress>> sender) {
        try {
            return VrrpEngineApi.await(engine.status(), timeout).stream()
                    .filter(instance ->
                            !ServiceRouters.isServiceRouter(instance.spec().name()))
                    .flatMap(instance -> sender.apply(instance).stream()
                            .map(host -> withScope(host, instance.spec().interfaceName())))
                    .collect(Collectors.toSet());
        } catch (EngineException | IllegalArgumentException e) {
            // The VRRP engine is stopping, or the interface has just disappeared. Neither may stop the peer channel.
            return Set.of();
        }
    }

    /** Converts an address, and adds the interface as its scope if it is an IPv6 link-local address. */
    private static InetAddress withScope(IpAddress address, String interfaceName) {
        InetAddress plain = address.toInetAddress();
        return plain instanceof Inet6Address && plain.isLinkLocalAddress()
                ? InetAddress.ofLiteral(address + "%" + interfaceName)
                : plain;
    }
}
