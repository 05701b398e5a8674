package dev.holdfast.agent.monitoring.whatif;

import dev.holdfast.swarm.core.cluster.Placements;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/**
 * What becomes of a service after a loss.
 *
 * @param outcome {@code runs}: a task survives; {@code moves}: a new one starts elsewhere; {@code no-place}: no other node fits;
 *     {@code no-leader}: nobody can start a new one; {@code ends}: its restart policy starts none; {@code waits}: healing pins it to the lost host
 * @param text the same as a sentence
 */
public record ServiceForecast(String name, String outcome, String text) {

    /**
     * Makes a forecast for each service that loses a task.
     *
     * @param keepsQuorum whether the Swarm goes on without healing
     * @param healed whether healing gives it a leader again
     */
    static List<ServiceForecast> of(Placements now, SimulatedLoss loss, boolean keepsQuorum, boolean healed) {
        List<Placements.Node> nodes =
                now.nodes().stream().filter(node -> !loss.isLost(node.id())).toList();
        List<ServiceForecast> forecasts = new ArrayList<>();
        Placements after = now;
        for (Placements.Service service : now.services()) {
            String name = service.spec().name();
            int tasks = service.nodeIds().size();
            long left = service.nodeIds().stream()
                    .filter(node -> !loss.isLost(node))
                    .count();
            if (left > 0 || tasks == 0) {
                if (left < tasks) {
                    forecasts.add(new ServiceForecast(
                            name, "runs", name + " keeps running, with " + left + " of its " + tasks + " tasks."));
                }
                continue;
            }
            Set<String> needs = new TreeSet<>();
            List<Placements.Node> fitting = new ArrayList<>();
            for (Placements.Node node : nodes) {
                after.findUnmetRequirement(service, node).ifPresentOrElse(needs::add, () -> fitting.add(node));
            }
            if (service.spec().oneShot()) {
                forecasts.add(new ServiceForecast(
                        name, "ends", name + " stops, and its restart policy does not start it again."));
            } else if (fitting.isEmpty()) {
                forecasts.add(new ServiceForecast(
                        name,
                        "no-place",
                        name + " stops and has no place to run"
                                + (needs.isEmpty() ? "." : ". It needs " + String.join("; ", needs) + ".")));
            } else if (healed && service.spec().canMoveAwayFromData()) {
                forecasts.add(new ServiceForecast(
                        name, "waits", name + " stops and waits for its host, which has its data."));
            } else if (keepsQuorum || healed) {
                after = after.withTask(service, fitting.getFirst());
                forecasts.add(new ServiceForecast(
                        name,
                        "moves",
                        name + " stops, and starts on another node"
                                + (service.spec().canMoveAwayFromData() ? " without its data" : "")
                                + (keepsQuorum ? "." : " after healing.")));
            } else {
                forecasts.add(
                        new ServiceForecast(name, "no-leader", name + " stops until the Swarm has a leader again."));
            }
        }
        return forecasts;
    }
}
