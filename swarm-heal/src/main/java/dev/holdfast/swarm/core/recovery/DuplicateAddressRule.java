package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.DuplicateAddress;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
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
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Restarts a service whose task shares its overlay IP address with something on the other side of a split-brain. After
 * a partition, the two sides have common overlay networks again, but each leader hands out addresses by itself.
 *
 * <p>Every agent looks for duplicates, because only a host on the network can see them, and lists the affected tasks
 * in its report. Each side restarts only its own tasks. The sides do not negotiate: their {@linkplain #gracePeriod
 * grace periods} differ, so that one restart ends the duplicate, and the other side steps in if it does not.
 */
public final class DuplicateAddressRule implements Rule {

    /** Longer than the gossip lists an endpoint that is gone, or than two sides take to agree on a merge. */
    private static final Duration CONFIRMATION = Duration.ofSeconds(5);

    /** Time for a restart to end a duplicate, with a task that takes Docker's default of 10 s to stop. */
    private static final Duration TURN = Duration.ofSeconds(15);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        // A recovery in progress restarts this side's tasks anyway.
        if (workload == null || RivalLeaders.findProven(world).isEmpty() || Recovery.isInProgress(world)) {
            return Plan.nothingToDo();
        }
        List<Plan.Act> actions = findOwnTasks(workload, world).stream()
                .map(SwarmTask::serviceId)
                .distinct()
                .flatMap(id -> workload.findServiceById(id).stream())
                .filter(DuplicateAddressRule::mayRestart)
                .map(service -> new Plan.Act(
                        new Operation.StartService(service.id()),
                        Reason.DUPLICATE_ADDRESS,
                        RequiredPolicy.AT_LEAST_MANUAL,
                        service.name()))
                // A restart that would be refused must not hold up the other services.
                .sorted(Comparator.comparing((Plan.Act act) ->
                                DataSafety.checkAction(act, world).orElse(act) instanceof Plan.Refuse)
                        .thenComparing(act -> gracePeriod(act, world))
                        .thenComparing(Plan.Act::subject))
                .toList();
        return Rule.firstWithinLimit(actions, world);
    }

    /** A restart would run a job once more, and would resume a paused update. */
    private static boolean mayRestart(SwarmService service) {
        return !(service.mode() instanceof SwarmService.Mode.Job)
                && !service.oneShot()
                && !service.template().periodic()
                && !service.updating();
    }

    /** Returns the reported tasks that this side runs. It still lists the old tasks of the other side's nodes. */
    private static List<SwarmTask> findOwnTasks(Workload workload, World world) {
        Set<String> readyNodes = world.docker().snapshot().orElseThrow().readyNodeIds();
        Set<String> seenHere = findAffectedTasks(world).orElse(Set.of());
        List<Heartbeat> reports = world.peerReports(KnownPeers.PRESENCE_TIMEOUT);
        return workload.tasks().stream()
                .filter(task -> task.isWanted() && task.mayRun() && task.isOnAnyOf(readyNodes))
                .filter(task -> seenHere.contains(task.id())
                        || reports.stream().anyMatch(report -> namesTask(report, task, world)))
                .toList();
    }

    /** A worker may only name its own tasks, because it could otherwise have any service restarted. */
    private static boolean namesTask(Heartbeat report, SwarmTask task, World world) {
        return report.containers().duplicateAddressTasks().orElse(Set.of()).contains(task.id())
                && world.nodes().stream()
                        .filter(node -> node.isManagerByRole() || task.isOn(node.id()))
                        .map(SwarmNode::hostAddress)
                        .anyMatch(address -> world.peers().isAt(report.agent(), address));
    }

    /**
     * Stateless services take their turn before stateful ones, and the side with the smaller leader ID goes first. If
     * both sides restarted at once, they would probably hand out the same next address.
     */
    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        boolean isStateful = world.workload()
                .flatMap(workload -> workload.findServiceById(action.subject()))
                .filter(SwarmService::localData)
                .isPresent();
        String ownLeader = world.docker().lastLeaderId().orElse("");
        boolean goesSecond = RivalLeaders.findProven(world).stream().anyMatch(rival -> rival.compareTo(ownLeader) < 0);
        int turn = (isStateful ? 2 : 0) + (goesSecond ? 1 : 0);
        return CONFIRMATION.plus(TURN.multipliedBy(turn)).plus(NodeLookup.yieldToLeader(TURN, world));
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        return RivalLeaders.areReported(world)
                ? List.of(new PollRequest(new Query.ListDuplicateAddresses(), POLL_INTERVAL))
                : List.of();
    }

    /** Returns the IDs of the tasks whose address this host sees twice, or empty if it is not looking for them. */
    public static Optional<Set<String>> findAffectedTasks(World world) {
        return world.successfulResult(new Query.ListDuplicateAddresses())
                .map(duplicates -> duplicates.stream()
                        .map(DuplicateAddress::taskIds)
                        .flatMap(Set::stream)
                        .collect(Collectors.toSet()));
    }
}
