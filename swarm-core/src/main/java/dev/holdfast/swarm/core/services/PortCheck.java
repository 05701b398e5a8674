package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * A connection test to perform: one published port of a service, on one node that should serve the port. A
 * sensor makes the connection and converts its {@link Outcome} with {@link #result}.
 *
 * @param service the name of the service
 * @param runningTasks the number of the service's running tasks on all nodes
 */
public record PortCheck(String service, SwarmService.PublishedPort port, SwarmNode node, int runningTasks) {

    /** What a client experiences when it connects to the port. */
    public enum Outcome {
        ACCEPTS("accepts connections"),
        UNREACHABLE("does not answer"),
        LOSSY("answers only some connections"),
        NOT_FORWARDED("does not lead to the service, because Docker's firewall rule is gone; restart Docker there");

        private final String text;

        Outcome(String text) {
            this.text = text;
        }
    }

    /**
     * Lists the tests for all running services: an ingress port on every ready node, and a host-mode port on the
     * nodes that run a task.
     */
    public static List<PortCheck> listAll(SwarmSnapshot snapshot, Workload workload) {
        var tasksOf = SwarmTask.byService(TaskCheck.runningTasks(snapshot, workload));
        List<PortCheck> checks = new ArrayList<>();
        for (SwarmService service : workload.services()) {
            List<String> taskNodeIds = tasksOf.apply(service).stream()
                    .flatMap(task -> task.nodeId().stream())
                    .toList();
            for (SwarmService.PublishedPort port : service.ports()) {
                for (SwarmNode node : snapshot.nodes()) {
                    boolean serves = port.ingress() ? !taskNodeIds.isEmpty() : taskNodeIds.contains(node.id());
                    if (serves && node.isReady() && node.hostAddress().isPresent()) {
                        checks.add(new PortCheck(service.name(), port, node, taskNodeIds.size()));
                    }
                }
            }
        }
        return checks;
    }

    /** Returns a "not checked" result if the port cannot be tested, or empty if it can. */
    public Optional<CheckResult> resultIfSkipped() {
        if (!port.protocol().equals("tcp")) {
            return Optional.of(CheckResult.notChecked(
                    Kind.PORT,
                    "port " + port.port() + "/" + port.protocol() + " of " + service
                            + ", because only TCP ports can be tried"));
        }
        boolean isIpv6 = endpoint().host().contains(":");
        if (port.ingress() && isIpv6) {
            return Optional.of(CheckResult.notChecked(Kind.PORT, name() + ", because the ingress mesh has no IPv6"));
        }
        return Optional.empty();
    }

    public CheckResult result(Outcome outcome) {
        return new CheckResult(
                Kind.PORT,
                Optional.of(service),
                Optional.of(node.id()),
                CheckResult.State.of(outcome == Outcome.ACCEPTS),
                name() + ": " + outcome.text);
    }

    /** Returns the address to connect to. {@link #listAll} skips nodes without an address. */
    public Endpoint endpoint() {
        return new Endpoint(node.hostAddress().orElseThrow(), port.port());
    }

    private String name() {
        return service + " at " + node.name() + ", port " + port.port();
    }
}
