package dev.holdfast.swarm.core.services;

import dev.holdfast.swarm.core.cluster.CheckResult;
import dev.holdfast.swarm.core.cluster.CheckResult.Kind;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One published TCP port on one node that should answer there.
 *
 * @param tasks how many tasks of the service run
 */
public record PortCheck(String service, SwarmService.PublishedPort port, SwarmNode node, int tasks) {

    /** What a client meets there. */
    public enum Outcome {
        ACCEPTS("accepts connections"),
        SILENT("does not answer"),
        LOSSY("answers only some connections"),
        ENDS_HERE("does not lead to the service, because Docker's firewall rule is gone; restart Docker there");

        private final String text;

        Outcome(String text) {
            this.text = text;
        }
    }

    public static List<PortCheck> of(SwarmSnapshot seen, Workload all) {
        var tasksOf = SwarmTask.byService(TaskCheck.running(seen, all));
        List<PortCheck> checks = new ArrayList<>();
        for (SwarmService service : all.services()) {
            List<String> runsOn =
                    tasksOf.apply(service).stream().map(SwarmTask::nodeId).toList();
            for (SwarmService.PublishedPort port : service.ports()) {
                for (SwarmNode node : seen.nodes()) {
                    boolean serves = port.ingress() ? !runsOn.isEmpty() : runsOn.contains(node.id());
                    if (serves && node.isReady() && !node.hostAddress().isEmpty()) {
                        checks.add(new PortCheck(service.name(), port, node, runsOn.size()));
                    }
                }
            }
        }
        return checks;
    }

    /** {@return why it can't be tried; empty if it can} */
    public Optional<CheckResult> obstacle() {
        if (!port.protocol().equals("tcp")) {
            return Optional.of(CheckResult.notChecked(
                    Kind.PORT,
                    "port " + port.port() + "/" + port.protocol() + " of " + service
                            + ", because only TCP ports can be tried"));
        }
        return port.ingress() && node.hostAddress().contains(":")
                ? Optional.of(CheckResult.notChecked(Kind.PORT, name() + ", because the ingress mesh has no IPv6"))
                : Optional.empty();
    }

    public CheckResult result(Outcome outcome) {
        return new CheckResult(
                Kind.PORT,
                service,
                node.id(),
                CheckResult.State.of(outcome == Outcome.ACCEPTS),
                name() + ": " + outcome.text);
    }

    private String name() {
        return service + " at " + node.hostname() + ", port " + port.port();
    }
}
