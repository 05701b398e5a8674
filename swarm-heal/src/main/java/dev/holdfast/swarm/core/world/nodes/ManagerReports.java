package dev.holdfast.swarm.core.world.nodes;

import dev.holdfast.swarm.core.quarantine.ManagerReport;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** Selects the signed reports that are recent enough to act on, and the addresses that belong into one. */
public final class ManagerReports {

    /** Reports are fetched every second while they matter. */
    private static final Duration MAX_AGE = Duration.ofSeconds(5);

    private ManagerReports() {}

    /** Returns the other agents' recent reports. */
    public static List<ManagerReport> recent(World world) {
        return world.peers().all().stream()
                .flatMap(peer -> world.queryResults().get(new Query.GetManagerReport(peer.name())).stream())
                .filter(result -> result.requestedAt().isFresh(MAX_AGE, world.now()))
                .flatMap(result -> result.value().stream())
                // A worker can pose as another host, and relay this agent's request back to it.
                .filter(report -> report.nodeId().filter(world::isOwnNode).isEmpty())
                .toList();
    }

    /** Returns the addresses that another host could see as the source of a connection. */
    public static Set<String> routable(Set<InetAddress> addresses) {
        return addresses.stream()
                .filter(address ->
                        !address.isLoopbackAddress() && !address.isLinkLocalAddress() && !address.isAnyLocalAddress())
                // An IPv6 address of an interface ends with that interface's name.
                .map(address -> address.getHostAddress().replaceFirst("%.*", ""))
                .collect(Collectors.toSet());
    }
}
