package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.Derived;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * A service with local data that Swarm could start on a host without that data, because Swarm's scheduler ignores local
 * volumes and bind mounts (its {@code VolumesFilter} only considers cluster volumes). {@link DataSafety} protects such
 * a service with a pin, a placement constraint that keeps the service on the host with its data.
 *
 * <p>The {@link TaskMap} is the saved record of which services ran on which nodes, and of where their data is.
 *
 * @param service the service and the nodes on which it last ran
 * @param dataHosts the names of the hosts that have the service's data
 * @param kind whether a pin can protect the service
 */
public record DataRisk(TaskMap.Service service, List<String> dataHosts, Kind kind) {
    private static final Derived<TaskMap, List<DataRisk>> ALL = new Derived<>(DataRisk::derive);

    /** Whether a pin can protect the service, and if not, why. Holdfast pins only {@link #PINNABLE} services. */
    public enum Kind {
        PINNABLE("is not pinned to its data"),
        SEVERAL_DATA_HOSTS("has replicas with their own data on several hosts"),
        HOST_NAME_UNUSABLE("runs on a host whose name is not unique, or cannot be used in a constraint"),
        /** Assigned only by {@link DataSafety#checkForce}, which also knows where the service runs now. */
        MOVING("has a container away from its last known data, so it is not known where its newest data is");

        private final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    /** Returns the risk of every service that Swarm could move away from its data. */
    public static List<DataRisk> findAll(TaskMap taskMap) {
        return ALL.of(taskMap);
    }

    private static List<DataRisk> derive(TaskMap taskMap) {
        return taskMap.services().stream()
                .filter(service -> isAtRisk(service, taskMap))
                .map(service -> {
                    List<String> dataHosts = taskMap.dataNodesOf(service).current();
                    return new DataRisk(service, dataHosts, classify(dataHosts, taskMap));
                })
                .toList();
    }

    /**
     * Returns whether the service needs a permanent placement constraint. {@code isPinned} refers to a temporary pin.
     * A service that has one still needs a constraint, because Holdfast removes that pin again.
     */
    static boolean needsConstraint(TaskMap.Service service, TaskMap taskMap) {
        return service.spec().isPinned() || isAtRisk(service, taskMap);
    }

    private static boolean isAtRisk(TaskMap.Service service, TaskMap taskMap) {
        SwarmService spec = service.spec();
        List<String> dataHosts = taskMap.dataNodesOf(service).current();
        // Global services and Swarm's job modes have no replicas, and the tasks of a global service never move. A cron
        // job or periodic job is different: it is an ordinary replicated service whose tasks exit.
        boolean hasMovableReplicas = spec.replicas() > 0;
        boolean hasNeverRun = dataHosts.isEmpty();
        if (!spec.localData() || !hasMovableReplicas || spec.isPinned() || hasNeverRun) {
            return false;
        }
        if (hasOperatorGivenUpData(spec, dataHosts, taskMap)) {
            return false;
        }
        // A pin that contradicts the user's own constraints would leave the service no node to run on.
        if (dataHosts.stream().allMatch(host -> constraintsExclude(service, host, taskMap))) {
            return false;
        }
        return taskMap.nodes().keySet().stream()
                .anyMatch(node -> service.isAllowedOn(node) && lacksData(service, node, taskMap));
    }

    /**
     * Returns whether the data hosts are down and the operator has chosen to run the service without its data, by
     * removing the pin or with the label {@code holdfast.abandon}. A new pin would undo that choice.
     */
    private static boolean hasOperatorGivenUpData(SwarmService spec, List<String> dataHosts, TaskMap taskMap) {
        boolean releasedByOperator = spec.isPinReleased() || dataHosts.stream().allMatch(spec::isDataAbandonedOn);
        boolean dataHostsLost = taskMap.nodes().values().stream()
                .noneMatch(node -> node.downSince().isEmpty() && dataHosts.contains(node.host()));
        return releasedByOperator && dataHostsLost;
    }

    /** Returns whether a task that Swarm moves to the node would not find its own data there. */
    private static boolean lacksData(TaskMap.Service service, String node, TaskMap taskMap) {
        List<String> dataHosts = taskMap.dataNodesOf(service).current();
        // Each replica has its own volume, so a replica also loses its data by moving to another replica's host.
        boolean replicasMaySwapHosts = dataHosts.size() > 1 && !fillsEveryNode(service, dataHosts, taskMap);
        return !dataHosts.contains(taskMap.hostOf(node)) || replicasMaySwapHosts;
    }

    /** Returns whether each active, allowed node has its one allowed replica, so that no replica can move. */
    private static boolean fillsEveryNode(TaskMap.Service service, List<String> dataHosts, TaskMap taskMap) {
        return service.spec().template().onePerNode()
                && taskMap.nodes().keySet().stream()
                        .filter(node -> taskMap.mayStart(service, node))
                        .map(taskMap::hostOf)
                        .allMatch(dataHosts::contains);
    }

    /**
     * Returns whether a leader could restart the service on a node without its data. Lost nodes count too, because they
     * may return.
     */
    public boolean mayMove(TaskMap taskMap) {
        // Swarm never replaces the task of a one-shot service (restart policy "none").
        return !spec().oneShot() && mayStartWithoutData(taskMap);
    }

    /** Returns whether a new task, such as the next run of a cron job, could start on a node without the data. */
    public boolean mayStartWithoutData(TaskMap taskMap) {
        return taskMap.nodes().keySet().stream()
                .anyMatch(node -> taskMap.mayStart(service, node) && lacksData(service, node, taskMap));
    }

    private static Kind classify(List<String> dataHosts, TaskMap taskMap) {
        if (dataHosts.size() > 1) {
            return Kind.SEVERAL_DATA_HOSTS;
        }
        // The task map uses the node ID in place of a host name that is ambiguous or unsafe.
        boolean isNodeId = taskMap.nodes().containsKey(dataHosts.getFirst());
        return isNodeId ? Kind.HOST_NAME_UNUSABLE : Kind.PINNABLE;
    }

    /** Returns whether the service's own constraints are known to rule out the host. */
    private static boolean constraintsExclude(TaskMap.Service service, String host, TaskMap taskMap) {
        Optional<Set<String>> eligible = service.eligibleNodes();
        boolean isInSwarm =
                taskMap.nodes().values().stream().anyMatch(node -> node.host().equals(host));
        return eligible.isPresent()
                && isInSwarm
                && eligible.get().stream().map(taskMap::hostOf).noneMatch(host::equals);
    }

    /**
     * Returns whether to pin the service before its tasks stop. A one-shot service needs no pin, because Swarm never
     * replaces its task. A periodic job is not pinned either if its next task is waiting on a host without its data,
     * because Swarm would replace that task and start the job immediately.
     */
    public boolean shouldPin(TaskMap taskMap) {
        boolean wouldStartJob = spec().template().periodic()
                && !service.waitingOn().stream().map(taskMap::hostOf).allMatch(dataHosts::contains);
        return !spec().oneShot() && !wouldStartJob;
    }

    /** Returns the pin that protects the service, or empty if the service cannot be pinned. */
    public Optional<Operation.ServicePin> pin() {
        if (kind != Kind.PINNABLE) {
            return Optional.empty();
        }
        return Optional.of(new Operation.ServicePin(spec().id(), spec().name(), dataHosts.getFirst()));
    }

    public SwarmService spec() {
        return service.spec();
    }

    /** Describes the risk for users, beginning with the service's name. */
    public String describe() {
        return spec().name() + " " + kind.text;
    }

    /** Returns the command or advice that removes the risk. The command needs a Swarm with a leader. */
    public String remedy() {
        if (kind != Kind.SEVERAL_DATA_HOSTS) {
            return "sudo holdfast pin " + spec().name();
        }
        return "make " + spec().name() + " global, or define one service for each of " + Excerpt.join(", ", dataHosts)
                + "; or add :ro to bind mounts that it only reads";
    }
}
