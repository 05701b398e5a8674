package dev.holdfast.agent.monitoring.status.host;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_EMPTY;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.swarm.core.cluster.Derived;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.PinCandidate;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.services.TaskCheck;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The Swarm's services, as the status page and {@code holdfast status --verbose} list them. The list is built from the
 * results that the reconciler already has, so it causes no request to Docker.
 *
 * @param current false if Docker cannot list the services now, so that only their last known hosts are available
 * @param services at most {@value #MAX_SERVICES} services, sorted by state and then by name
 * @param omitted the number of services beyond that limit
 */
public record ServiceList(boolean current, List<Service> services, int omitted) {
    /** Together, these limits keep a report well within the size that another agent accepts. */
    static final int MAX_SERVICES = 500;

    private static final int MAX_HOSTS = 12;

    private static final Derived<TaskMap, Map<String, Optional<Pinning>>> PINNINGS =
            new Derived<>(taskMap -> taskMap.services().stream()
                    .collect(Collectors.toMap(
                            service -> service.spec().name(),
                            service -> findPinning(service, taskMap),
                            (first, _) -> first)));

    private static final PinCandidate.Details NO_DETAILS =
            new PinCandidate.Details(Optional.empty(), List.of(), /* startFirst= */ false);

    /** The state of a service. Those that need attention come first. */
    public enum State implements LabeledEnum {
        /** No task is running. */
        DOWN,
        /** All hosts that were last known to run the service are down. */
        HOST_DOWN,
        /** Some replicas are not running. */
        DEGRADED,
        /** The service has an open problem that its replica count does not show, such as a crash loop. */
        UNHEALTHY,
        STARTING,
        @JsonEnumDefaultValue
        UNKNOWN,
        RUNNING,
        /** The service is a job that is between runs, or it is scaled to zero. */
        IDLE
    }

    /** What keeps a stateful service on the hosts that have its data. */
    public enum Pinning implements LabeledEnum {
        /** A placement constraint pins the service. */
        PINNED,
        /** Holdfast has added a temporary pin, and will remove it again. */
        TEMPORARY_PIN,
        /** The service needs no pin, because each host runs its own replica. */
        ONE_PER_HOST,
        /** The service is not pinned, so Swarm may reschedule it away from its data. */
        NOT_PINNED
    }

    /**
     * One service.
     *
     * @param running the number of running tasks; empty unless the list is current
     * @param desired the number of tasks that should run; empty for a job, and for a global service unless the list is
     *     current
     * @param hosts the hosts that run its tasks
     * @param pinning empty for a stateless service
     * @param dataHosts the hosts that have the data of a stateful, replicated service
     */
    @JsonInclude(NON_EMPTY)
    public record Service(
            String name,
            State state,
            Optional<Integer> running,
            Optional<Integer> desired,
            List<String> hosts,
            Optional<Pinning> pinning,
            List<String> dataHosts) {

        public boolean lacksTasks() {
            return state == State.DOWN || state == State.DEGRADED;
        }

        private Service withUnknownTasks(State newState) {
            return new Service(name, newState, /* running= */ Optional.empty(), desired, hosts, pinning, dataHosts);
        }
    }

    /** Lists the services that this host knows. Returns empty on a worker, and before the first listing. */
    static Optional<ServiceList> of(World world, List<Finding> problems) {
        TaskMap taskMap = world.persistentState().taskMap();
        if (world.workload().isPresent()) {
            return Optional.of(sorted(/* current= */ true, listCurrent(world, problems), /* omitted= */ 0));
        }
        boolean wasManager = taskMap.nodeId().isPresent()
                && taskMap.nodeId().equals(world.nodeId())
                && !world.docker().is(SwarmState.WORKER);
        if (!wasManager) {
            return Optional.empty();
        }
        List<Service> lastKnown = taskMap.services().stream()
                .map(placed -> new Service(
                        placed.spec().name(),
                        State.UNKNOWN,
                        /* running= */ Optional.empty(),
                        Optional.of(placed.spec().replicas()).filter(replicas -> replicas > 0),
                        hostNames(placed.runningOn().stream(), taskMap),
                        findPinning(placed, taskMap),
                        dataHosts(placed.spec(), taskMap)))
                .toList();
        return Optional.of(sorted(/* current= */ false, lastKnown, /* omitted= */ 0));
    }

    /**
     * Returns a copy that is corrected for what the host that made this list cannot know.
     *
     * @param downHosts the names of the hosts that are known to be down
     * @param isUncertain selects the services whose state is unknown even if the list is current
     */
    public ServiceList reassess(boolean isCurrent, Set<String> downHosts, Predicate<Service> isUncertain) {
        List<Service> corrected = new ArrayList<>();
        for (Service service : services) {
            if (!service.hosts().isEmpty() && downHosts.containsAll(service.hosts())) {
                corrected.add(service.withUnknownTasks(State.HOST_DOWN));
            } else {
                corrected.add(
                        isCurrent && !isUncertain.test(service) ? service : service.withUnknownTasks(State.UNKNOWN));
            }
        }
        return sorted(isCurrent, corrected, omitted);
    }

    /** Returns the names of the services about which there is an error or a warning. */
    public static Set<String> namesOfFaulty(Stream<Finding> findings) {
        return findings.filter(finding -> finding.isProblem() && finding.is(Trait.SERVICE_FAULT))
                .map(Finding::subject)
                .collect(Collectors.toSet());
    }

    private static ServiceList sorted(boolean current, List<Service> services, int omitted) {
        List<Service> first = services.stream()
                .sorted(Comparator.comparing(Service::state).thenComparing(Service::name))
                .limit(MAX_SERVICES)
                .toList();
        return new ServiceList(current, first, omitted + services.size() - first.size());
    }

    private static List<Service> listCurrent(World world, List<Finding> problems) {
        Workload workload = world.workloadWithHealth().orElseThrow();
        TaskMap taskMap = world.persistentState().taskMap();
        var runningOf = SwarmTask.byService(
                TaskCheck.runningTasks(world.docker().snapshot().orElseThrow(), workload));
        Set<String> faulty = namesOfFaulty(problems.stream());
        return workload.services().stream()
                .map(spec -> describe(
                        spec, workload.tasksOf(spec), runningOf.apply(spec), faulty.contains(spec.name()), taskMap))
                .toList();
    }

    private static Service describe(
            SwarmService spec, List<SwarmTask> tasks, List<SwarmTask> running, boolean faulty, TaskMap taskMap) {
        List<String> runningOn =
                running.stream().flatMap(task -> task.nodeId().stream()).toList();
        Optional<Integer> desired = switch (spec.mode()) {
            case SwarmService.Mode.Replicated(int replicas) -> Optional.of(replicas);
            case SwarmService.Mode.Global _ ->
                Optional.of((int) tasks.stream().filter(SwarmTask::isWanted).count());
            case SwarmService.Mode.Job _ -> Optional.empty();
        };
        Optional<TaskMap.Service> placed = taskMap.findService(spec.name());
        return new Service(
                spec.name(),
                classify(placed, tasks, runningOn.size(), desired.orElse(0), faulty),
                Optional.of(runningOn.size()),
                desired,
                hostNames(runningOn.stream(), taskMap),
                PINNINGS.of(taskMap).getOrDefault(spec.name(), Optional.empty()),
                dataHosts(spec, taskMap));
    }

    private static State classify(
            Optional<TaskMap.Service> placed, List<SwarmTask> tasks, int running, int desired, boolean faulty) {
        boolean runsContinuously = placed.map(TaskMap.Service::spec)
                .filter(spec -> !spec.oneShot() && !spec.template().periodic())
                .isPresent();
        // Missing tasks are normal for one-shot and periodic services, so they count only for the others.
        if (runsContinuously && running < desired) {
            if (!faulty && !TaskMap.startingNodes(tasks).isEmpty()) {
                return State.STARTING;
            }
            return running == 0 ? State.DOWN : State.DEGRADED;
        }
        if (faulty) {
            return State.UNHEALTHY;
        }
        return running > 0 ? State.RUNNING : State.IDLE;
    }

    /** Returns what keeps the service with its data, or empty if it is stateless. The first matching case applies. */
    private static Optional<Pinning> findPinning(TaskMap.Service service, TaskMap taskMap) {
        SwarmService spec = service.spec();
        // isPinned() recognizes only Holdfast's temporary pins. Other constraints are evaluated below.
        if (spec.isPinned()) {
            return Optional.of(Pinning.TEMPORARY_PIN);
        }
        if (!spec.localData()) {
            return Optional.empty();
        }
        if (spec.mode() instanceof SwarmService.Mode.Global) {
            return Optional.of(Pinning.ONE_PER_HOST);
        }
        if (taskMap.nodes().keySet().stream().filter(service::isAllowedOn).count() <= 1) {
            return Optional.of(Pinning.PINNED);
        }
        if (PinCandidate.of(spec, NO_DETAILS, taskMap).status().needsPin()) {
            return Optional.of(Pinning.NOT_PINNED);
        }
        // No pin is recommended, but the service may still be free to move, for example because the operator chose to
        // run it without its data.
        if (spec.template().onePerNode()) {
            return Optional.of(Pinning.ONE_PER_HOST);
        }
        return Optional.of(service.isAllowedEverywhere() ? Pinning.NOT_PINNED : Pinning.PINNED);
    }

    private static List<String> hostNames(Stream<String> nodeIds, TaskMap taskMap) {
        return truncate(nodeIds.map(taskMap::hostOf).distinct().sorted().toList());
    }

    private static List<String> dataHosts(SwarmService spec, TaskMap taskMap) {
        return Optional.ofNullable(taskMap.dataNodes().get(spec.name()))
                .map(nodes -> truncate(nodes.current()))
                .orElse(List.of());
    }

    private static List<String> truncate(List<String> hosts) {
        if (hosts.size() <= MAX_HOSTS) {
            return hosts;
        }
        return Stream.concat(hosts.stream().limit(MAX_HOSTS), Stream.of("+" + (hosts.size() - MAX_HOSTS) + " more"))
                .toList();
    }
}
