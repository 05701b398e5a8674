package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Ends Holdfast's drain of a node once the node is ready and its old tasks have ended. A host that was only cut off still runs them: a new
 * task would share their volumes, and their shutdown would remove its overlay network. Any manager does this, because the host that
 * drained the node may be gone.
 */
final class Activate implements Rule {
    /** Docker may never report the end of a task. */
    private static final Duration MAX_WAIT_FOR_TASKS = Duration.ofSeconds(30);

    private static final Duration MAX_WAIT_FOR_WRITERS = Duration.ofMinutes(5);
    /** A restart that does not come must not keep the node empty. */
    private static final Duration MAX_WAIT_FOR_RESTART = Duration.ofSeconds(90);
    /** Only the host that drained a node knows whether a restart is still to come, so it goes first. */
    private static final Duration FOREIGN_DRAIN = Duration.ofMinutes(1);

    private static final Duration URGENT = Duration.ofSeconds(1);

    @Override
    public Plan decide(World world) {
        Workload workload = world.workload().orElse(null);
        Plan waiting = Plan.allWell();
        if (workload == null) {
            return waiting;
        }
        List<Plan.Act> wishes = new ArrayList<>();
        for (SwarmNode node : candidates(world)) {
            Optional<Moment> drained = drainedByThisHost(node.id(), world);
            Moment ready = world.timers().nodes().healthSince(node);
            Moment since = Moment.later(ready, drained.orElse(ready));
            Moment tasksEnded = since.plus(waitForOldTasks(node, workload, world));
            if (!node.id().equals(world.nodeId())) {
                // An agent that has just started has not heard the node's own list of tasks yet.
                tasksEnded = Moment.later(tasksEnded, world.timers().started().plus(SwarmSnapshot.MAX_AGE));
            }
            if (awaitsRestart(node, world) && since.isWithin(MAX_WAIT_FOR_RESTART, world.now())) {
                waiting = new Plan.Wait(Reason.RECOVERING, node.name(), since.plus(MAX_WAIT_FOR_RESTART));
            } else if (world.now().isBefore(tasksEnded)) {
                waiting = new Plan.Wait(Reason.OLD_TASKS_RUN, node.name(), tasksEnded);
            } else {
                wishes.add(
                        drained.isPresent() ? 0 : wishes.size(),
                        new Plan.Act(new Call.Activate(node.id()), Reason.OLD_TASKS_ENDED, node.name()));
            }
        }
        return wishes.isEmpty() ? waiting : Rule.firstWithinLimit(wishes, world);
    }

    private static List<SwarmNode> candidates(World world) {
        return world.nodes().stream()
                .filter(node -> node.isDrainedByHoldfast() && node.isReady())
                .toList();
    }

    private static Optional<Moment> drainedByThisHost(String nodeId, World world) {
        Moment polled = Objects.requireNonNull(world.engine().poll()).asked();
        for (History.Entry entry : world.history().entries().reversed()) {
            if (entry.result() == Result.SUCCESS
                    && entry.call().equals(new Call.Activate(nodeId))
                    && !polled.isBefore(entry.ended())) {
                break;
            }
            if (entry.wasMade()
                    && entry.call() instanceof Call.Drain drain
                    && drain.nodeIds().contains(nodeId)) {
                return Optional.of(entry.ended());
            }
        }
        return Optional.empty();
    }

    private static boolean awaitsRestart(SwarmNode node, World world) {
        if (!node.id().equals(world.nodeId())) {
            return RejoinGossip.awaitsRestart(node, world);
        }
        return Recovery.of(world)
                .filter(recovery -> recovery.phase() != Recovery.Phase.ACTIVATE)
                .isPresent();
    }

    /** {@return how long to wait at most for the tasks that still run on a drained node; zero if none does} */
    static Duration waitForOldTasks(SwarmNode node, Workload workload, World world) {
        Set<String> running = workload.tasks().stream()
                .filter(task -> task.nodeId().equals(node.id())
                        && (task.state().equals("running") || task.state().equals("starting")))
                .map(SwarmTask::serviceId)
                .collect(Collectors.toCollection(HashSet::new));
        // Only the node's agent knows of a task that an overruled majority has started there.
        boolean unreported = false;
        for (AgentReport report : world.heard(Hosts.PRESENT)) {
            if (report.nodeId().equals(node.id()) && report.runningServices() != null) {
                running.addAll(report.runningServices());
            } else if (report.nodeId().equals(node.id())) {
                // The agent lists its tasks only once it has noticed that its old leader is gone.
                unreported |= report.seesLeader()
                        && !report.leaderId().equals(world.engine().lastLeaderId());
            }
        }
        if (running.isEmpty() && !unreported) {
            return Duration.ZERO;
        }
        if (node.id().equals(world.nodeId())) {
            world.value(new Question.Containers())
                    .map(TaskContainer::runningServices)
                    .ifPresent(running::retainAll);
        }
        boolean writes =
                workload.services().stream().anyMatch(service -> service.localData() && running.contains(service.id()));
        return writes ? MAX_WAIT_FOR_WRITERS : MAX_WAIT_FOR_TASKS;
    }

    @Override
    public List<Need> needs(World world) {
        return candidates(world).isEmpty() ? List.of() : List.of(new Need(new Question.Services(), URGENT));
    }

    @Override
    public Duration grace(Plan.Act wish, World world) {
        return drainedByThisHost(wish.subject(), world).isPresent() ? Duration.ZERO : FOREIGN_DRAIN;
    }
}
