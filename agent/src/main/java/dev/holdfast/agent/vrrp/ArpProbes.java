package dev.holdfast.agent.vrrp;

import dev.holdfast.swarm.host.DefaultGateway;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.vrrp.engine.ffi.SystemCallException;
import dev.holdfast.vrrp.engine.neighbours.ArpPing;
import dev.holdfast.vrrp.net.IpAddress;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Probes witnesses and manager hosts with ARP, which a firewall does not drop. */
public final class ArpProbes {
    private static final Logger LOG = LoggerFactory.getLogger(ArpProbes.class);
    private static final int MAX_ROUTERS = 4;

    private ArpProbes() {}

    public static boolean witnessAnswers(InetAddress witness, Duration timeout) {
        return probeOrWarn(witness, () -> ArpPing.answers(ip(witness), timeout));
    }

    /**
     * Also probes a host outside the local subnet, because the prefix length here may be wrong. An answer from a router
     * does not count: with proxy ARP it answers for dead hosts too.
     */
    public static boolean managerAnswers(InetAddress host, Duration timeout) {
        LocalAddresses.Source route = LocalAddresses.ofThisHost().sourceFor(host);
        return probeOrWarn(host, () -> {
            // Without a route there is no address to ask from, but the host may still be in a subnet of ours.
            IpAddress own = ip(route == null ? host : route.address());
            Set<Long> routerMacs = DefaultGateway.ipv4Routers().stream()
                    .filter(router -> !router.equals(host))
                    .limit(MAX_ROUTERS)
                    .map(router -> ArpPing.macOf(ip(router), own, Set.of(), timeout.dividedBy(MAX_ROUTERS)))
                    .flatMap(mac -> mac.stream().boxed())
                    .collect(Collectors.toSet());
            return ArpPing.macOf(ip(host), own, routerMacs, timeout).isPresent();
        });
    }

    private static IpAddress ip(InetAddress address) {
        return IpAddress.of(address.getAddress());
    }

    private static boolean probeOrWarn(InetAddress address, BooleanSupplier probe) {
        try {
            return probe.getAsBoolean();
        } catch (SystemCallException | UncheckedIOException e) {
            LOG.warn("{} can't be asked by ARP: {}", address.getHostAddress(), e.getMessage());
            return false;
        }
    }
}
