package dev.holdfast.swarm.sense;

import dev.holdfast.swarm.api.ServiceGateway;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.services.InContainerCheck;
import dev.holdfast.swarm.core.services.PortCheck;
import dev.holdfast.swarm.core.services.PortCheck.Outcome;
import dev.holdfast.swarm.core.services.TaskCheck;
import dev.holdfast.swarm.host.Threads;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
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

    /** An image without a shell fails fast and counts as one failure. A time-out counts as five. */
    private static final int MAX_FAILURES = 10;

    /** Takes a few seconds, and up to half a minute if it looks {@code inside} containers. */
    List<CheckResult> check(SwarmSnapshot seen, Workload all, boolean inside) {
        Set<CheckResult> checks = new LinkedHashSet<>(threads.map(
                PortCheck.of(seen, all),
                port -> port.obstacle().orElseGet(() -> port.result(connect(port, seen.nodeId())))));
        checks.addAll(engine.checkStandalone());
        if (inside) {
            checks.addAll(askContainers(all.services(), TaskCheck.running(seen, all)));
        }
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

    /** Asks one container on each network. */
    private List<CheckResult> askContainers(List<SwarmService> services, List<SwarmTask> running) {
        if (!(engine.containers() instanceof ApiReply.Ok<List<TaskContainer>>(List<TaskContainer> here))) {
            return List.of(CheckResult.notChecked(
                    Kind.NAME, "names and tasks, because the engine does not list its containers"));
        }
        Map<String, Set<String>> networksOf = new HashMap<>();
        running.forEach(task -> networksOf.put(task.id(), task.addresses().keySet()));
        List<CheckResult> checks = new ArrayList<>();
        Set<String> present = new HashSet<>();
        Set<String> asked = new HashSet<>();
        int failures = 0;
        for (TaskContainer task : here.stream()
                .sorted(Comparator.comparing(TaskContainer::container))
                .toList()) {
            Set<String> networks = task.paused() ? Set.of() : networksOf.getOrDefault(task.taskId(), Set.of());
            present.addAll(networks);
            if (asked.containsAll(networks) || failures >= MAX_FAILURES) {
                continue;
            }
            InContainerCheck check = InContainerCheck.of(task.service(), networks, services, running);
            ApiReply<String> reply = engine.runInside(task.container(), InContainerCheck.SCRIPT, check.arguments());
            if (reply instanceof ApiReply.Ok<String>(String printed) && checks.addAll(check.results(printed))) {
                asked.addAll(networks);
            } else {
                failures += reply instanceof ApiReply.Failed<String> ? 5 : 1;
            }
        }
        if (!asked.containsAll(present)) {
            checks.add(CheckResult.notChecked(
                    Kind.NAME,
                    "names and tasks on some networks, because no container there on this host could be asked"
                            + " (it needs a shell with nslookup or getent, and free memory)"));
        }
        return List.copyOf(checks);
    }
}
