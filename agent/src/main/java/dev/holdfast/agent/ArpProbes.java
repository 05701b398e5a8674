package dev.holdfast.agent;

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

/** Asks witnesses and the hosts of managers by ARP, which a firewall does not drop. */
final class ArpProbes {
    private static final Logger LOG = LoggerFactory.getLogger(ArpProbes.class);
    private static final int MOST_ROUTERS = 4;

    private ArpProbes() {}

    static boolean witnessAnswers(InetAddress witness, Duration timeout) {
        return logged(witness, () -> ArpPing.answers(ip(witness), timeout));
    }

    /**
     * Asks also for a host outside this one's subnet, because the prefix length here may be wrong. An answer from a router
     * does not count: with proxy ARP it answers for dead hosts too.
     */
    static boolean managerAnswers(InetAddress host, Duration timeout) {
        LocalAddresses.Source way = LocalAddresses.ofThisHost().towards(host);
        return logged(host, () -> {
            // Without a route there is no address to ask from, but the host may still be in a subnet of ours.
            IpAddress own = ip(way == null ? host : way.address());
            Set<Long> routers = DefaultGateway.ipv4Routers().stream()
                    .filter(router -> !router.equals(host))
                    .limit(MOST_ROUTERS)
                    .map(router -> ArpPing.macOf(ip(router), own, Set.of(), timeout.dividedBy(MOST_ROUTERS)))
                    .flatMap(mac -> mac.stream().boxed())
                    .collect(Collectors.toSet());
            return ArpPing.macOf(ip(host), own, routers, timeout).isPresent();
        });
    }

    private static IpAddress ip(InetAddress address) {
        return IpAddress.of(address.getAddress());
    }

    private static boolean logged(InetAddress address, BooleanSupplier question) {
        try {
            return question.getAsBoolean();
        } catch (SystemCallException | UncheckedIOException e) {
            LOG.warn("{} can't be asked by ARP: {}", address.getHostAddress(), e.getMessage());
            return false;
        }
    }
}
