package dev.holdfast.swarm.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.ServiceList;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Connects to every published port on every node that should answer there. */
final class PortCheck {

    /**
     * The mesh takes turns between its tasks, so one connection does not find a dead one. But a server such as sshd locks a source out after many
     * connections, and in the mesh all clients have the same source. So only the own port gets more: one for each task, up to this limit.
     */
    private static final int MORE_MESH_TRIES = 7;

    private enum Outcome {
        ACCEPTS("accepts connections"),
        SILENT("does not answer"),
        LOSSY("answers only some connections"),
        ENDS_HERE("does not lead to the service, because Docker's firewall rule is gone; restart Docker there");

        private final String text;

        Outcome(String text) {
            this.text = text;
        }
    }

    /**
     * One port on one node.
     *
     * @param runsOn the id of the node of each running task of the service
     */
    private record Target(
            SwarmService service,
            SwarmService.PublishedPort port,
            String nodeId,
            String nodeName,
            String host,
            List<String> runsOn) {

        String name() {
            return service.name() + " at " + nodeName + ", port " + port.port();
        }
    }

    private PortCheck() {}

    static List<CheckResult> run(
            SwarmSnapshot seen,
            List<SwarmService> services,
            List<SwarmTask> tasks,
            ManagerProbe probe,
            Executor executor) {
        List<CheckResult> checks = new ArrayList<>();
        List<CompletableFuture<CheckResult>> asked = new ArrayList<>();
        for (Target target : targets(seen, services, tasks)) {
            if (target.port().ingress() && target.host().contains(":")) {
                checks.add(CheckResult.notChecked(target.name() + ", because the ingress mesh has no IPv6"));
            } else if (target.port().protocol().equals("tcp")) {
                asked.add(CompletableFuture.supplyAsync(() -> connect(target, seen.nodeId(), probe), executor)
                        .handle((outcome, _) -> evaluate(target, outcome == null ? Outcome.SILENT : outcome)));
            }
        }
        asked.forEach(result -> checks.add(result.join()));
        for (SwarmService service : services) {
            service.ports().stream()
                    .filter(port -> service.wantsTasks() && !port.protocol().equals("tcp"))
                    .forEach(port -> checks.add(CheckResult.notChecked("port " + port.port() + "/" + port.protocol()
                            + " of " + service.name() + ", because only TCP ports can be tried")));
        }
        return checks;
    }

    /**
     * {@return the ports in host mode that answer only on other nodes} A service that can't run here is left out, because its clients
     * know where it is.
     *
     * @param eligible the nodes that may run a service, by its id; absent if all may
     */
    static List<String> elsewhere(SwarmSnapshot seen, ServiceList list, Map<String, Set<String>> eligible) {
        Set<String> here = list.tasks().stream()
                .filter(task -> task.isWanted() && task.nodeId().equals(seen.nodeId()))
                .map(SwarmTask::serviceId)
                .collect(Collectors.toSet());
        Set<SwarmService.PublishedPort> portsHere = list.services().stream()
                .filter(service -> here.contains(service.id()))
                .flatMap(service -> service.ports().stream())
                .collect(Collectors.toSet());
        var tasksOf = SwarmTask.byService(list.tasks());
        List<String> found = new ArrayList<>();
        for (SwarmService service : list.services()) {
            String hosts = tasksOf.apply(service).stream()
                    .filter(SwarmTask::isRunning)
                    .flatMap(task -> seen.node(task.nodeId()).filter(SwarmNode::isReady).stream())
                    .map(SwarmNode::hostname)
                    .distinct()
                    .sorted()
                    .collect(Collectors.joining(", "));
            boolean couldBeHere = service.replicas() > 0
                    && eligible.getOrDefault(service.id(), Set.of(seen.nodeId()))
                            .contains(seen.nodeId());
            if (couldBeHere && !hosts.isEmpty()) {
                service.ports().stream()
                        .filter(port -> !port.ingress() && port.protocol().equals("tcp") && !portsHere.contains(port))
                        .forEach(port -> found.add(
                                "port " + port.port() + " of " + service.name() + " answers only on " + hosts));
            }
        }
        return found;
    }

    private static List<Target> targets(SwarmSnapshot seen, List<SwarmService> services, List<SwarmTask> tasks) {
        var tasksOf = SwarmTask.byService(tasks);
        List<Target> targets = new ArrayList<>();
        for (SwarmService service : services) {
            List<String> runsOn = tasksOf.apply(service).stream()
                    .filter(SwarmTask::isRunning)
                    .map(SwarmTask::nodeId)
                    .toList();
            for (SwarmService.PublishedPort port : service.ports()) {
                for (SwarmNode node : seen.nodes()) {

                    boolean serves = port.ingress() ? !runsOn.isEmpty() : runsOn.contains(node.id());
                    if (serves && node.isReady() && !node.hostAddress().isEmpty()) {
                        targets.add(new Target(service, port, node.id(), node.hostname(), node.hostAddress(), runsOn));
                    }
                }
            }
        }
        return targets;
    }

    private static Outcome connect(Target target, String ownNodeId, ManagerProbe probe) {
        Endpoint endpoint = new Endpoint(target.host(), target.port().port());
        if (!probe.answers(endpoint)) {
            return Outcome.SILENT;
        }
        if (!target.port().ingress() || !target.nodeId().equals(ownNodeId)) {
            return Outcome.ACCEPTS;
        }
        // Only this host can tell whether a connection ends here.
        if (probe.endsHere(endpoint)) {
            return Outcome.ENDS_HERE;
        }
        return IntStream.range(0, Math.clamp(target.runsOn().size(), 1, MORE_MESH_TRIES))
                        .allMatch(_ -> probe.answers(endpoint))
                ? Outcome.ACCEPTS
                : Outcome.LOSSY;
    }

    private static CheckResult evaluate(Target target, Outcome outcome) {
        return new CheckResult(
                CheckResult.Kind.PORT,
                target.service().id(),
                target.nodeId() + ":" + target.port().port(),
                outcome == Outcome.ACCEPTS,
                target.name() + ": " + outcome.text);
    }
}
