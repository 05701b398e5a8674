package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.world.Query;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Probes the published TCP ports of other hosts in parallel. Agents exchange the results to move a virtual
 * address away from a host whose ports do not work.
 */
final class PublishedPortSensor {
    /** The routing mesh balances connections across tasks, some of which may just have died. */
    private static final int MAX_ATTEMPTS = 3;
    /** Short, because the hosts share a LAN and one filtered port delays the results for all ports. */
    private static final Duration TIMEOUT = Duration.ofMillis(300);

    private PublishedPortSensor() {}

    static List<AddressReport.PortProbeResult> probe(Query.ProbePublishedPorts query, HealEnvironment environment) {
        return environment.threads().map(query.hosts(), host -> {
            List<Integer> openPorts = environment
                    .threads()
                    .filter(host.ports(), port -> isOpen(new Endpoint(host.address(), port), environment));
            return new AddressReport.PortProbeResult(
                    host.address(),
                    openPorts,
                    host.ports().stream()
                            .filter(port -> !openPorts.contains(port))
                            .toList());
        });
    }

    private static boolean isOpen(Endpoint endpoint, HealEnvironment environment) {
        return IntStream.range(0, MAX_ATTEMPTS)
                .anyMatch(_ -> environment.managerProbe().isPortOpenWithin(endpoint, TIMEOUT));
    }
}
