package dev.holdfast.agent.failover.vrrp;

import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.neighbors.ArpPing;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks by ARP whether a host on the local network is up. Unlike ping, ARP is not dropped by host firewalls.
 * Self-healing uses these probes before it concludes that the other Swarm managers are down.
 */
public final class ArpProbes {
    private static final Logger LOG = LoggerFactory.getLogger(ArpProbes.class);
    private static final int MAX_ROUTERS = 4;

    private ArpProbes() {}

    /**
     * Returns whether a witness responds. A witness is a third device, such as the gateway, whose response shows that
     * this host is not isolated from the network.
     */
    public static boolean isWitnessReachable(InetAddress witness, Duration timeout) {
        return probeOrWarn(witness, () -> ArpPing.answers(ip(witness), timeout));
    }

    /**
     * Returns whether a manager's host responds. Hosts outside the local subnet are probed too, because the local
     * prefix length may be wrong. Replies from routers are ignored, because proxy ARP also answers for dead hosts.
     */
    public static boolean isManagerReachable(InetAddress host, Duration timeout) {
        Optional<LocalAddresses.Source> route = LocalAddresses.ofThisHost().sourceFor(host);
        return probeOrWarn(host, () -> {
            // Without a route there is no source address, but the host may still be in a local subnet.
            IpAddress source = ip(route.map(LocalAddresses.Source::address).orElse(host));
            // Look up the routers' MAC addresses first, so that the probe below can ignore replies from them.
            Set<Long> routerMacs = DefaultGateway.ipv4Routers().stream()
                    .filter(router -> !router.equals(host))
                    .limit(MAX_ROUTERS)
                    .map(router -> ArpPing.macOf(ip(router), source, Set.of(), timeout.dividedBy(MAX_ROUTERS)))
                    .flatMap(mac -> mac.stream().boxed())
                    .collect(Collectors.toSet());
            return ArpPing.macOf(ip(host), source, routerMacs, timeout).isPresent();
        });
    }

    private static IpAddress ip(InetAddress address) {
        return IpAddress.of(address.getAddress());
    }

    private static boolean probeOrWarn(InetAddress address, BooleanSupplier probe) {
        try {
            return probe.getAsBoolean();
        } catch (SystemCallException | UncheckedIOException e) {
            LOG.warn("Cannot send an ARP probe to {}: {}", address.getHostAddress(), e.getMessage());
            return false;
        }
    }
}
