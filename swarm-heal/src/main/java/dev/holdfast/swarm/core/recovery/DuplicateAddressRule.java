package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.AddressClash;
import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Restarts a service whose task shares its overlay IP address with something on the other side of a split-brain. After
 * a partition, the two sides have common overlay networks again, but each leader hands out addresses by itself.
 *
 * <p>Every agent looks for duplicates, because only a host on the network can see them, and lists the affected tasks
 * in its report. Each side restarts only its own tasks. The sides do not negotiate, but take {@linkplain RestartTurn
 * turns}.
 */
public final class DuplicateAddressRule implements Rule {

    /** Half of a turn, so that a follower of one side does not act at the same time as the leader of the other. */
    private static final Duration FOLLOWER_DELAY = RestartTurn.SECOND.delay().dividedBy(2);

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        // A recovery in progress restarts this side's tasks anyway.
        if (workload == null || RivalLeaders.findProven(world).isEmpty() || Recovery.isInProgress(world)) {
            return Plan.nothingToDo();
        }
        Map<String, List<AddressClash>> clashes = findClashesByService(workload, world);
        List<Plan.Act> actions = clashes.keySet().stream()
                .flatMap(id -> workload.findServiceById(id).stream())
                .filter(service -> mayRestart(service, world) && !runsOnPausedNode(service, workload, world))
                .map(service -> new Plan.Act(
                        new Operation.StartService(service.id()),
                        Reason.DUPLICATE_ADDRESS,
                        RequiredPolicy.AT_LEAST_MANUAL,
                        nameOwners(service, clashes.getOrDefault(service.id(), List.of()))))
                // A restart that would be refused must not hold up the other services.
                .sorted(Comparator.comparing((Plan.Act act) ->
                                DataSafety.checkAction(act, world).orElse(act) instanceof Plan.Refuse)
                        .thenComparing(act -> gracePeriod(act, world))
                        .thenComparing(Plan.Act::subject))
                .toList();
        return Rule.firstWithinLimit(actions, world);
    }

    private static String nameOwners(SwarmService service, List<AddressClash> clashes) {
        Stream<String> rivals =
                clashes.stream().flatMap(clash -> clash.rival().stream()).sorted();
        return Excerpt.join(
                " and ",
                Stream.concat(Stream.of(service.name()), rivals).distinct().toList());
    }

    /** A restart would run a job once more, resume a paused update, or start a second container on the same data. */
    private static boolean mayRestart(SwarmService service, World world) {
        return !service.runsAsJob()
                && !service.updating()
                && !(service.template().startFirst() && RestartTurn.hasData(service.id(), world));
    }

    /** Swarm starts no task on a paused node, so a restart would move the service, or leave it down. */
    private static boolean runsOnPausedNode(SwarmService service, Workload workload, World world) {
        return workload.tasksOf(service).stream()
                .filter(SwarmTask::isRunning)
                .flatMap(task -> task.nodeId().flatMap(world::node).stream())
                .anyMatch(node -> node.isReady() && !node.isActive());
    }

    /**
     * Returns the clashes of the tasks that this side runs, by service ID. A side also lists the old tasks of the other
     * side's nodes.
     */
    private static Map<String, List<AddressClash>> findClashesByService(Workload workload, World world) {
        Set<String> readyNodes = world.docker().snapshot().orElseThrow().readyNodeIds();
        List<Heartbeat> reports = world.peerReports(KnownPeers.PRESENCE_TIMEOUT);
        Set<AddressClash> local = findLocalClashes(world).orElse(Set.of());
        Map<String, List<AddressClash>> byService = new HashMap<>();
        for (SwarmTask task : workload.tasks()) {
            if (task.isWanted() && task.mayRun() && task.isOnAnyOf(readyNodes)) {
                Stream.concat(
                                local.stream().filter(clash -> clash.taskId().equals(task.id())),
                                reports.stream().flatMap(report -> findCredibleClashes(report, task, world)))
                        .forEach(clash -> byService
                                .computeIfAbsent(task.serviceId(), _ -> new ArrayList<>())
                                .add(clash));
            }
        }
        return byService;
    }

    /** A worker may only name its own tasks, because it could otherwise have any service restarted. */
    private static Stream<AddressClash> findCredibleClashes(Heartbeat report, SwarmTask task, World world) {
        return report.containers().addressClashes().orElse(Set.of()).stream()
                .filter(clash -> clash.taskId().equals(task.id())
                        && world.nodes().stream()
                                .filter(node -> node.isManagerByRole() || task.isOn(node.id()))
                                .map(SwarmNode::hostAddress)
                                .anyMatch(address -> world.peers().isAt(report.agent(), address)));
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        RestartTurn turn = world.workload().stream()
                .flatMap(workload ->
                        findClashesByService(workload, world).getOrDefault(action.subject(), List.of()).stream()
                                .map(clash -> RestartTurn.of(action.subject(), clash, workload, world)))
                .min(Comparator.naturalOrder())
                .orElse(RestartTurn.LAST);
        return turn.delay().plus(NodeLookup.yieldToLeader(FOLLOWER_DELAY, world));
    }

    /** Keeps watching a duplicate while one side has no leader, so that it is not reported as resolved. */
    @Override
    public List<PollRequest> pollRequests(World world) {
        Query.ListDuplicateAddresses query = new Query.ListDuplicateAddresses();
        boolean isNeeded = RivalLeaders.isQuarantineReported(world)
                && (!world.successfulResult(query).orElse(List.of()).isEmpty()
                        || ((world.hasLeader() || world.docker().is(SwarmState.WORKER))
                                && RivalLeaders.areReported(world)));
        return isNeeded ? List.of(new PollRequest(query, Timing.POLL_FAST)) : List.of();
    }

    /** Returns the clashes that this host sees, or empty if it is not looking for them. */
    public static Optional<Set<AddressClash>> findLocalClashes(World world) {
        return world.successfulResult(new Query.ListDuplicateAddresses())
                .map(duplicates -> duplicates.stream()
                        .flatMap(duplicate -> duplicate.clashes().stream())
                        .collect(Collectors.toSet()));
    }
}
