package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.services.PortCheck;
import dev.holdfast.swarm.core.services.PortCheck.Outcome;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/** Checks that the services are usable, by connecting to their published ports as a client on this host would. */
record ClientSensor(ServiceGateway docker, ManagerProbe probe, Threads threads) {

    /**
     * The routing mesh balances connections across tasks, so a single connection can miss a dead task. However,
     * servers such as sshd block a source address after many connections, and behind the mesh all clients share one
     * source address. So only the local node's port gets extra connections: one per task, up to this limit.
     */
    private static final int MAX_EXTRA_CONNECTIONS = 7;

    /** Checks all published ports and the standalone containers. Takes a few seconds. */
    List<CheckResult> check(SwarmSnapshot snapshot, Workload workload) {
        Set<CheckResult> checks = new LinkedHashSet<>(threads.map(
                PortCheck.listAll(snapshot, workload),
                port -> port.resultIfSkipped().orElseGet(() -> port.result(connect(port, snapshot)))));
        checks.addAll(docker.checkStandaloneContainers());
        return List.copyOf(checks);
    }

    private Outcome connect(PortCheck target, SwarmSnapshot snapshot) {
        Endpoint endpoint = target.endpoint();
        if (!probe.isPortOpen(endpoint)) {
            return Outcome.UNREACHABLE;
        }
        if (!target.port().ingress() || !snapshot.isOwnNode(target.node().id())) {
            return Outcome.ACCEPTS;
        }
        // If the forwarding rule is missing, the connection ends at the socket with which Docker reserves the port.
        if (probe.bypassesRoutingMesh(endpoint)) {
            return Outcome.NOT_FORWARDED;
        }
        int extraConnections = Math.min(target.runningTasks(), MAX_EXTRA_CONNECTIONS);
        boolean allAccepted = IntStream.range(0, extraConnections).allMatch(_ -> probe.isPortOpen(endpoint));
        return allAccepted ? Outcome.ACCEPTS : Outcome.LOSSY;
    }
}
