package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.plan.Operation.ServicePin;
import java.util.List;

/**
 * Checks the pins that were planned for a forced recovery against the task list, which is only available afterward.
 * The plan is wrong if a service has moved since the agent last listed it, for example while the agent was stopped.
 */
public final class PlannedPins {

    private PlannedPins() {}

    /** Returns a pin to the host on which the service ran before the recovery, which is normally the planned one. */
    public static ServicePin correct(ServicePin planned, Workload workload, SwarmSnapshot snapshot) {
        List<SwarmNode> nodes = runningOn(planned, workload, snapshot);
        // Only a task on a node that is not ready is certain to have started before the recovery.
        return nodes.size() == 1 && !nodes.getFirst().isReady()
                ? new ServicePin(
                        planned.serviceId(), planned.service(), nodes.getFirst().name())
                : planned;
    }

    /** Returns whether the service is running on a ready node other than the pin's host. */
    public static boolean runsElsewhere(ServicePin pin, Workload workload, SwarmSnapshot snapshot) {
        return runningOn(pin, workload, snapshot).stream()
                .anyMatch(node -> node.isReady() && !node.hasHostname(pin.host()));
    }

    private static List<SwarmNode> runningOn(ServicePin pin, Workload workload, SwarmSnapshot snapshot) {
        return workload.tasksOf(pin.serviceId()).stream()
                .filter(SwarmTask::isRunning)
                .flatMap(task -> task.nodeId().flatMap(snapshot::node).stream())
                .distinct()
                .toList();
    }
}
