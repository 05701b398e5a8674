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

/** Meets the services as a client on this host does. */
record ClientSensor(ServiceGateway engine, ManagerProbe probe, Threads threads) {

    /**
     * The mesh takes turns between its tasks, so one connection does not find a dead one. But a server such as sshd locks
     * a source out after many connections, and in the mesh all clients have the same source. So only the own port gets
     * more: one for each task, up to this limit.
     */
    private static final int MORE_MESH_TRIES = 7;

    /** Takes a few seconds. */
    List<CheckResult> check(SwarmSnapshot seen, Workload all) {
        Set<CheckResult> checks = new LinkedHashSet<>(threads.map(
                PortCheck.of(seen, all),
                port -> port.obstacle().orElseGet(() -> port.result(connect(port, seen.nodeId())))));
        checks.addAll(engine.checkStandalone());
        return List.copyOf(checks);
    }

    private Outcome connect(PortCheck target, String ownNodeId) {
        Endpoint endpoint =
                new Endpoint(target.node().hostAddress(), target.port().port());
        if (!probe.answers(endpoint)) {
            return Outcome.SILENT;
        }
        if (!target.port().ingress() || !target.node().id().equals(ownNodeId)) {
            return Outcome.ACCEPTS;
        }
        if (probe.endsHere(endpoint)) {
            return Outcome.ENDS_HERE;
        }
        return IntStream.range(0, Math.min(target.tasks(), MORE_MESH_TRIES)).allMatch(_ -> probe.answers(endpoint))
                ? Outcome.ACCEPTS
                : Outcome.LOSSY;
    }
}
