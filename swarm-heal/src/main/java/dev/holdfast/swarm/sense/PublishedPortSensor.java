package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.HostGateway;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.peer.AddressReport.PortProbeResult;
import dev.holdfast.swarm.core.services.PortCheck;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Probes published TCP ports in parallel, the way a client on this host would connect to them. It also detects when a
 * local port leads only to Docker's <em>placeholder</em>, the socket that reserves the port. That happens when Docker's
 * firewall rules are missing.
 *
 * @param probe opens the TCP connections, to any host
 * @param host inspects this host's sockets
 */
record PublishedPortSensor(ManagerProbe probe, HostGateway host, Threads threads, RandomGenerator random) {

    /**
     * A failed connection is retried, because the routing mesh balances connections across tasks, some of which may
     * just have died.
     */
    private static final int MAX_ATTEMPTS = 3;

    /**
     * The timeout for the probes that compare hosts. It is short, because the hosts share a LAN and one filtered port
     * delays the results for all ports.
     */
    private static final Duration COMPARISON_TIMEOUT = Duration.ofMillis(300);

    /** The timeout for the service check. It is longer, because a node without an agent may be on a remote network. */
    private static final Duration SERVICE_TIMEOUT = Duration.ofSeconds(1);

    /**
     * Probes the ports by which the agents compare their hosts, to decide which of them should own a VIP. The other
     * hosts' ports are probed from here. This host's own ports are only checked for the placeholder, and appear in the
     * result only if they lead to it.
     */
    List<PortProbeResult> probeForVipRanking(Query.ProbePublishedPorts query) {
        Map<Endpoint, PortOutcome> outcomes = probeAll(endpoints(query.hosts()), COMPARISON_TIMEOUT);
        endpoints(query.own()).stream()
                .filter(port -> endsAtPlaceholder(port, query.meshPorts().contains(port.port())))
                .forEach(port -> outcomes.put(port, PortOutcome.PLACEHOLDER));
        Map<String, Map<Integer, PortOutcome>> byHost = new TreeMap<>();
        outcomes.forEach((port, outcome) ->
                byHost.computeIfAbsent(port.host(), _ -> new TreeMap<>()).put(port.port(), outcome));
        return byHost.entrySet().stream()
                .map(entry -> new PortProbeResult(entry.getKey(), entry.getValue()))
                .toList();
    }

    /** Probes the published ports of services, on the nodes that should serve them. */
    Map<Endpoint, PortOutcome> probeServices(List<PortCheck> checks, SwarmSnapshot snapshot) {
        List<PortCheck> probed = checks.stream().filter(PortCheck::canBeProbed).toList();
        Map<Endpoint, PortOutcome> outcomes =
                probeAll(probed.stream().map(PortCheck::endpoint).distinct().toList(), SERVICE_TIMEOUT);
        probed.stream()
                .filter(check -> snapshot.isOwnNode(check.node().id())
                        && host.endsAtPlaceholder(check.endpoint(), check.port().ingress()))
                .forEach(check -> outcomes.put(check.endpoint(), PortOutcome.PLACEHOLDER));
        return outcomes;
    }

    /**
     * Returns whether connections to the port end up at Docker's placeholder socket.
     *
     * <p>Each connection through the routing mesh advances its round-robin counter. If this frequent check always made
     * one connection, it could fall into step with the other agents' probes, so that these never reach a dead task. An
     * extra connection at random prevents that.
     */
    private boolean endsAtPlaceholder(Endpoint port, boolean inMesh) {
        if (host.endsAtPlaceholder(port, inMesh)) {
            return true;
        }
        boolean makesExtraConnection = inMesh && random.nextBoolean();
        return makesExtraConnection && host.endsAtPlaceholder(port, inMesh);
    }

    private static List<Endpoint> endpoints(List<Query.ProbePublishedPorts.Target> targets) {
        return targets.stream()
                .flatMap(target -> target.ports().stream().map(port -> new Endpoint(target.address(), port)))
                .toList();
    }

    private Map<Endpoint, PortOutcome> probeAll(List<Endpoint> ports, Duration timeout) {
        Map<Endpoint, PortOutcome> outcomes = new HashMap<>();
        threads.map(ports, port -> Map.entry(port, connect(port, timeout)))
                .forEach(result -> outcomes.put(result.getKey(), result.getValue()));
        return outcomes;
    }

    /** Connects with retries. A port that accepts a connection only on a retry counts as {@code LOSSY}. */
    private PortOutcome connect(Endpoint port, Duration timeout) {
        PortOutcome outcome = probe.probePort(port, timeout);
        for (int attempt = 1; attempt < MAX_ATTEMPTS && !outcome.answers(); attempt++) {
            PortOutcome retry = probe.probePort(port, timeout);
            outcome = retry == PortOutcome.OPEN ? PortOutcome.LOSSY : retry;
        }
        return outcome;
    }
}
