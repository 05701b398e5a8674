package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.services.TaskMap;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Checks whether an action could separate a service from its data. Swarm's scheduler ignores local volumes, so a
 * task that an action stops may be restarted on another host with an empty volume. A pin, which is a temporary
 * placement constraint, prevents that.
 *
 * <p>The agent runs these checks before it acts. Each check returns empty if the action is safe, a {@link Plan.Act}
 * with the pins that must be added first, or a {@link Plan.Refuse} if no pin can protect the data. For a forced
 * recovery, the pins can only be added afterward, when there is a leader again.
 *
 * <p>One-shot services (restart policy {@code none}) need a pin only when Holdfast starts them, because Swarm never
 * replaces their tasks.
 *
 * <p>The {@link TaskMap} is the saved record of which services ran on which nodes, and of where their data is. Each
 * {@link DataRisk} is a service that could be moved away from its data.
 */
public final class DataSafety {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(15);

    private DataSafety() {}

    /** Returns the queries whose results {@link #checkAction} depends on. */
    public static List<PollRequest> pollRequests(Plan.Act proposed, World world) {
        if (!movesTasks(proposed.action()) || !world.hasLeader()) {
            return List.of();
        }
        return List.of(new PollRequest(new Query.ListServices(), POLL_INTERVAL));
    }

    /** Returns whether the action may cause Swarm to start tasks on other hosts. */
    public static boolean movesTasks(Action action) {
        return action.risks().contains(Action.Risk.STOPS_TASKS)
                || action.risks().contains(Action.Risk.STARTS_TASKS);
    }

    /** Checks an action that a rule on this host has proposed. */
    public static Optional<Plan> checkAction(Plan.Act proposed, World world) {
        // A leave is checked by the manager that hands out the join token; see checkLeave.
        boolean checkedElsewhere = proposed.action() == Action.LEAVE;
        boolean requestedByOperator = proposed.reason() == Reason.OPERATOR_REQUEST;
        if (!movesTasks(proposed.action()) || checkedElsewhere || requestedByOperator) {
            return Optional.empty();
        }

        // Pins cannot be added without a leader. The actions that run without one are safe for other reasons: a forced
        // recovery is covered by checkForce, a daemon whose Swarm node has stopped runs no tasks, a node whose manager
        // is stuck has long been marked Down, and a worker restarts Docker only after a manager has stopped its tasks.
        if (!world.hasLeader()) {
            return Optional.empty();
        }
        if (world.workload().isEmpty()) {
            return Optional.of(new Plan.Refuse(Reason.DATA_UNKNOWN, "Docker does not list its services"));
        }
        TaskMap taskMap = world.persistentState().taskMap();
        List<DataRisk> risks = DataRisk.findAll(taskMap);
        if (proposed.action().risks().contains(Action.Risk.STARTS_TASKS)) {
            if (world.hasLeftoverContainer(proposed.subject())) {
                return Optional.of(new Plan.Refuse(Reason.CONTAINER_LEFT_RUNNING, proposed.detail()));
            }
            List<DataRisk> beingStarted = risks.stream()
                    .filter(risk -> risk.spec().id().equals(proposed.subject()))
                    .toList();
            return refuseOrPin(/* mustBePinnable= */ beingStarted, /* toPin= */ beingStarted, taskMap);
        }
        return pinBeforeStoppingTasks(proposed, risks, world);
    }

    /**
     * Pins the services that may move when the action stops tasks. A drain stops the tasks of the drained nodes, and
     * any other action stops those of this node.
     *
     * <p>This check never refuses. A refusal would block the repairs after a forced recovery, which has already stopped
     * or lost these tasks.
     */
    private static Optional<Plan> pinBeforeStoppingTasks(Plan.Act proposed, List<DataRisk> risks, World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        List<String> nodes = proposed.operation() instanceof Operation.Drain drain
                ? drain.nodeIds()
                : taskMap.nodeId().stream().toList();
        // While the only manager restarts, any node may miss its heartbeats and lose its tasks.
        boolean affectsAllNodes = world.docker().isSoleManager()
                && taskMap.nodeId().filter(nodes::contains).isPresent();
        // A service that is not running may start on any node.
        Predicate<DataRisk> mayMove = risk -> affectsAllNodes
                || !taskMap.isRunning(risk.service())
                || nodes.stream().anyMatch(node -> hasDataOn(risk, node, taskMap));
        return planPins(
                pinsFor(risks.stream().filter(risk -> risk.shouldPin(taskMap)).filter(mayMove), taskMap));
    }

    /** Checks, on a manager, whether another node may leave the Swarm in order to rejoin it. */
    public static Optional<Plan> checkLeave(World world, String nodeId) {
        if (world.workload().isEmpty()) {
            return Optional.of(new Plan.Refuse(Reason.DATA_UNKNOWN, "Docker does not list its services"));
        }
        TaskMap taskMap = world.persistentState().taskMap();
        TaskMap.Node node = taskMap.nodes().get(nodeId);
        // The tasks of a lost node are replaced whether it leaves or not.
        boolean nodeIsUp = node != null && node.downSince().isEmpty();
        List<DataRisk> risks = DataRisk.findAll(taskMap);
        List<DataRisk> stoppedByLeave = risks.stream()
                .filter(risk -> nodeIsUp && risk.service().runningOn().contains(nodeId))
                .toList();
        List<DataRisk> withDataOnNode = risks.stream()
                .filter(risk -> risk.shouldPin(taskMap) && hasDataOn(risk, nodeId, taskMap))
                .toList();
        return refuseOrPin(/* mustBePinnable= */ stoppedByLeave, /* toPin= */ withDataOnNode, taskMap);
    }

    private static boolean hasDataOn(DataRisk risk, String nodeId, TaskMap taskMap) {
        return risk.dataHosts().contains(taskMap.hostOf(nodeId));
    }

    /**
     * Refuses if no pin can protect a service in {@code mustBePinnable}. Otherwise pins the services in
     * {@code toPin}.
     */
    private static Optional<Plan> refuseOrPin(List<DataRisk> mustBePinnable, List<DataRisk> toPin, TaskMap taskMap) {
        Optional<Plan> refusal = refuseIfUnpinnable(mustBePinnable.stream(), ". To allow it: ");
        if (refusal.isPresent()) {
            return refusal;
        }
        return planPins(pinsFor(toPin.stream(), taskMap));
    }

    /** Returns the plan that adds the given pins, unless the list is empty. */
    public static Optional<Plan> planPins(List<Operation.ServicePin> pins) {
        if (pins.isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(new Plan.Act(
                new Operation.Pin(pins), Reason.PIN_NEEDED, RequiredPolicy.ANY, Operation.ServicePin.describe(pins)));
    }

    /**
     * Checks whether a forced recovery endangers data that the pins added after it cannot protect. A forced recovery
     * affects every host: this host's tasks stop, the other managers must rejoin, and a worker is marked {@code Down}
     * unless it finds the new leader within 30 seconds.
     */
    public static Optional<Plan> checkForce(World world) {
        String advice =
                "start the other managers, or accept the risk of data loss, and force a new cluster with sudo holdfast heal now";
        Optional<SurvivingNodes> survivors = SurvivingNodes.of(world);
        if (survivors.isEmpty()) {
            Reason reason = world.isSwarmTooLarge() ? Reason.SWARM_TOO_LARGE : Reason.DATA_UNKNOWN;
            return Optional.of(new Plan.Refuse(reason, advice));
        }
        TaskMap taskMap = world.persistentState().taskMap();
        Stream<DataRisk> movable = DataRisk.findAll(taskMap).stream()
                .filter(risk -> risk.mayMove(taskMap))
                .map(risk -> markIfMoving(risk, survivors.get(), taskMap));
        return refuseIfUnpinnable(movable, "; " + advice + ". To prevent it, while there is a leader: ");
    }

    /** Marks a service that runs or starts away from its known data, because a pin might choose the older data. */
    private static DataRisk markIfMoving(DataRisk risk, SurvivingNodes survivors, TaskMap taskMap) {
        if (risk.kind() == DataRisk.Kind.PINNABLE && mayRunElsewhere(risk, survivors, taskMap)) {
            return new DataRisk(risk.service(), risk.dataHosts(), DataRisk.Kind.MOVING);
        }
        return risk;
    }

    private static boolean mayRunElsewhere(DataRisk risk, SurvivingNodes survivors, TaskMap taskMap) {
        Stream<String> running = survivors.runningServicesByNode().entrySet().stream()
                .filter(node -> node.getValue().contains(risk.spec().id()))
                .map(Map.Entry::getKey);
        return Stream.concat(running, risk.service().startingOn().stream())
                .map(taskMap::hostOf)
                .anyMatch(host -> !risk.dataHosts().contains(host));
    }

    /** Returns the pins to add right after a forced recovery. Services that cannot be pinned are skipped. */
    public static List<Operation.ServicePin> pinsForForce(World world) {
        TaskMap taskMap = world.persistentState().taskMap();
        return pinsFor(DataRisk.findAll(taskMap).stream().filter(risk -> risk.shouldPin(taskMap)), taskMap);
    }

    /**
     * Returns the pins for the services, starting with the pins to this host. Swarm replaces this host's tasks
     * within seconds, but the tasks of lost hosts only after half a minute.
     */
    private static List<Operation.ServicePin> pinsFor(Stream<DataRisk> risks, TaskMap taskMap) {
        Optional<String> localHost = taskMap.nodeId().map(taskMap::hostOf);
        Predicate<Operation.ServicePin> isRemote =
                pin -> localHost.isEmpty() || !localHost.get().equals(pin.host());
        return risks.flatMap(risk -> risk.pin().stream())
                .sorted(Comparator.comparing(isRemote::test))
                .toList();
    }

    private static Optional<Plan> refuseIfUnpinnable(Stream<DataRisk> risks, String advice) {
        List<DataRisk> unpinnable =
                risks.filter(risk -> risk.kind() != DataRisk.Kind.PINNABLE).toList();
        if (unpinnable.isEmpty()) {
            return Optional.empty();
        }
        String problems =
                Excerpt.join("; ", unpinnable.stream().map(DataRisk::describe).toList());
        String remedies =
                Excerpt.join("; ", unpinnable.stream().map(DataRisk::remedy).toList());
        String detail = problems + advice + remedies
                + "; or, if the service may start without its data, add the label holdfast.data=movable";
        return Optional.of(new Plan.Refuse(Reason.DATA_AT_RISK, detail));
    }
}
