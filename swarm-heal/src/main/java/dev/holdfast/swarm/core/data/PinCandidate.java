package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.world.services.DataNodes;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * A service, classified for {@code holdfast pin}. That command adds a permanent placement constraint, which belongs to
 * the user from then on. Unlike a temporary pin, it is never removed by a rule.
 *
 * @param id the Swarm service ID
 * @param hosts the hosts that have data of the service
 * @param constraints the service's present placement constraints
 * @param pin the constraint that would keep the service with its data; empty if none is needed, or if no constraint
 *     would help
 */
public record PinCandidate(
        String id,
        String name,
        Status status,
        List<String> hosts,
        List<String> constraints,
        Optional<String> pin,
        Details details) {
    /**
     * The ports of DNS servers and reverse proxies. All clients depend on such a service, so keeping it down until its
     * host returns may do more harm than starting it without its data.
     */
    private static final Set<Integer> ENTRY_PORTS = Set.of(53, 80, 443);

    /** Whether the service needs a pin, and whether there is a reason not to add one. */
    public enum Status implements LabeledEnum {
        /** Swarm cannot move the service away from any data. */
        SAFE,
        /** The service is pinned, but the next deployment of its stack may remove the constraint. */
        NOT_IN_STACK_FILE,
        /** The service needs a pin, and there is no reason not to add one. */
        AT_RISK,
        /** The service publishes port 53, 80 or 443, or claims a VIP. It is pinned only if the user names it. */
        ENTRY_POINT,
        /**
         * The service is being updated. A pin would resume a paused update, and replace the spec that a rollback
         * restores. The service is pinned only if the user names it.
         */
        UPDATING,
        /** The service is a job between runs, which a pin may start again. It is pinned only if the user names it. */
        JOB,
        /** The replicas have their own data on several hosts. */
        SEVERAL_HOSTS,
        /** Swarm has moved the service already, and the user has not chosen between its volumes. */
        MOVED,
        /** The service is scaled to zero, or no task of it has run. */
        NOT_STARTED;

        public boolean needsPin() {
            return this != SAFE && this != NOT_IN_STACK_FILE;
        }
    }

    /**
     * The parts of a service's spec that are only shown to the user.
     *
     * @param stack the name of the stack that has deployed the service
     * @param data the names of its volumes and the paths of its bind mounts
     * @param startFirst whether an update starts the new task before it stops the old one
     */
    public record Details(Optional<String> stack, List<String> data, boolean startFirst) {}

    /** Classifies a listed service. The task map must be built from the same listing. */
    public static PinCandidate of(SwarmService spec, Details details, TaskMap taskMap) {
        Optional<TaskMap.Service> service = taskMap.findService(spec.name());
        DataNodes data = service.map(taskMap::dataNodesOf).orElse(DataNodes.EMPTY);
        boolean atRisk = service.filter(placed -> DataRisk.needsConstraint(placed, taskMap))
                .isPresent();
        Status status = classify(spec, atRisk, data);
        if (status == Status.AT_RISK && spec.oneShot() && !taskMap.isRunning(service.orElseThrow())) {
            status = Status.JOB;
        }
        List<String> hosts =
                Stream.concat(data.current().stream(), data.former().stream()).toList();
        Optional<String> pin = status.needsPin() && hosts.size() == 1
                ? Optional.of(taskMap.constraintFor(hosts.getFirst()))
                : Optional.empty();
        return new PinCandidate(
                spec.id(), spec.name(), status, hosts, spec.template().constraints(), pin, details);
    }

    private static Status classify(SwarmService spec, boolean atRisk, DataNodes data) {
        if (!atRisk) {
            if (spec.hasUnsavedConstraint()) {
                return Status.NOT_IN_STACK_FILE;
            }
            boolean notStarted = spec.localData()
                    && spec.mode() instanceof SwarmService.Mode.Replicated
                    && data.current().isEmpty();
            return notStarted ? Status.NOT_STARTED : Status.SAFE;
        }
        if (data.current().size() != 1) {
            return data.current().isEmpty() ? Status.NOT_STARTED : Status.SEVERAL_HOSTS;
        }
        // The current hosts are where the service last ran. The former ones still have data from before a move.
        if (!data.former().isEmpty()) {
            return Status.MOVED;
        }
        if (spec.updating()) {
            return Status.UPDATING;
        }
        return isEntryPoint(spec) ? Status.ENTRY_POINT : Status.AT_RISK;
    }

    /** Looks the service up in the workload, because the task map keeps neither all ports nor the claim to a VIP. */
    public static boolean isEntryPoint(String serviceId, Workload workload) {
        return workload.findServiceById(serviceId)
                .filter(PinCandidate::isEntryPoint)
                .isPresent();
    }

    /** Returns whether the service publishes a DNS or web port, or claims a VIP. */
    public static boolean isEntryPoint(SwarmService spec) {
        return spec.addressLabel().isPresent()
                || spec.ports().stream().anyMatch(port -> ENTRY_PORTS.contains(port.port()));
    }
}
