package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Keeps two tasks from sharing a volume after a force. A host that was only cut off still runs its old task. Swarm has given that one
 * up, and would start the next one beside it. So the node is paused while it is down, and until its old tasks have ended.
 */
final class OneWriter implements Rule {

    /** A node that goes down within this time may do so because of the force. */
    private static final Duration AFTER_FORCE = Duration.ofMinutes(5);

    /** The end of a task may never be reported. */
    private static final Duration MAX_STOP_TIME = Duration.ofMinutes(5);

    private static final Duration URGENT = Duration.ofSeconds(1);
    private static final Duration EVERY = Duration.ofSeconds(15);

    @Override
    public Plan decide(World world) {
        Workload workload = world.value(new Question.Services()).orElse(null);
        if (workload == null) {
            return Plan.allWell();
        }
        List<Plan.Act> wishes = new ArrayList<>();
        for (SwarmNode node : world.nodes()) {
            if (node.isHeld() && node.isReady()) {
                if (stillWrites(node, workload, world)) {
                    wishes.addLast(new Plan.Act(new Call.Resume(node.id()), Reason.OLD_TASKS_RUN, node.hostname()));
                } else {
                    wishes.addFirst(new Plan.Act(new Call.Resume(node.id()), Reason.OLD_TASKS_ENDED, node.hostname()));
                }
            } else if (node.state().equals("down")
                    && node.isActive()
                    && !node.isHeld()
                    && wasGivenUpByForce(node, world)
                    && !writers(node, workload).isEmpty()) {
                wishes.addFirst(new Plan.Act(new Call.Pause(node.id()), Reason.OLD_TASKS_RUN, node.hostname()));
            }
        }
        return Rule.firstWithinLimit(wishes, world);
    }

    private static boolean wasGivenUpByForce(SwarmNode node, World world) {
        return Pin.force(world)
                .filter(force -> force.ended().isWithin(AFTER_FORCE, world.now())
                        || (force.call() instanceof Call.Force call
                                && call.managers().stream()
                                        .anyMatch(old -> old.id().equals(node.id()))))
                .filter(force -> world.history().after(force).of(Action.PAUSE).stream()
                        .noneMatch(pause -> pause.result() == Result.SUCCESS
                                && pause.act().subject().equals(node.id())))
                .isPresent();
    }

    /** Only its agent knows of a task that an overruled majority has started there. */
    private static boolean stillWrites(SwarmNode node, Workload workload, World world) {
        List<SwarmTask> writers = writers(node, workload);
        Set<String> unwanted = withData(workload);
        writers.forEach(task -> unwanted.remove(task.serviceId()));
        return !writers.stream().allMatch(SwarmTask::isWanted)
                || world.heard(Hosts.PRESENT).stream()
                        .anyMatch(report -> report.nodeId().equals(node.id())
                                && report.runningServices() != null
                                && !Collections.disjoint(report.runningServices(), unwanted));
    }

    /** {@return the tasks with data that ran when the node last reported} */
    private static List<SwarmTask> writers(SwarmNode node, Workload workload) {
        Set<String> services = withData(workload);
        return workload.tasks().stream()
                .filter(task -> task.nodeId().equals(node.id())
                        && services.contains(task.serviceId())
                        && (task.state().equals("running") || task.state().equals("starting")))
                .toList();
    }

    private static Set<String> withData(Workload workload) {
        return workload.services().stream()
                .filter(SwarmService::localData)
                .map(SwarmService::id)
                .collect(Collectors.toCollection(HashSet::new));
    }

    @Override
    public List<Need> needs(World world) {
        List<SwarmNode> nodes = world.nodes();
        return nodes.isEmpty()
                ? List.of()
                : List.of(new Need(
                        new Question.Services(),
                        nodes.stream().anyMatch(node -> node.isHeld() && node.isReady()) ? URGENT : EVERY));
    }

    @Override
    public Duration grace(Plan.Act wish, World world) {
        return wish.action() == Action.RESUME && wish.reason() == Reason.OLD_TASKS_RUN ? MAX_STOP_TIME : Duration.ZERO;
    }
}
