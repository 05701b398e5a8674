package dev.holdfast.swarm.core.data;

import dev.holdfast.swarm.core.cluster.Excerpt;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.TaskMap;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Whether an action could part a service from its data, and which pins prevent that. */
public final class DataCheck {

    private static final Duration EVERY = Duration.ofSeconds(15);

    private DataCheck() {}

    /** {@return what {@link #of} must know} */
    public static List<Need> needs(Plan.Act wish, World world) {

        return movesTasks(wish.action()) && world.hasLeader()
                ? List.of(new Need(new Question.Services(), EVERY))
                : List.of();
    }

    /** {@return whether Swarm may start tasks on other hosts because of it} */
    public static boolean movesTasks(Action action) {
        return action.risks().contains(Action.Risk.STOPS_TASKS)
                || action.risks().contains(Action.Risk.STARTS_TASKS);
    }

    /** {@return null if a wish is safe; a {@link Plan.Act} if it is safe after those pins; otherwise why it is not} */
    public static @Nullable Plan of(Plan.Act wish, World world) {

        // No node leaves without a join token, and the manager that gives it asks beforeLeave.
        if (!movesTasks(wish.action()) || wish.action() == Action.LEAVE || wish.reason() == Reason.ORDERED) {
            return null;
        }

        if (!world.hasLeader()) {
            // A force has its own condition for data.
            // A stuck node runs no tasks, and a worker restarts only after a manager has drained it.
            return null;
        }
        if (world.workload().isEmpty()) {
            return new Plan.Refuse(Reason.DATA_UNKNOWN, "the engine does not list its services");
        }
        TaskMap map = world.memory().tasks();
        List<Exposure> all = Exposure.all(map);
        if (wish.action().risks().contains(Action.Risk.STARTS_TASKS)) {
            Predicate<Exposure> started = one -> one.spec().id().equals(wish.subject());
            return protect(all, started, started, map);
        }
        // A recovery is never refused: its force has stopped or given up these tasks already.
        List<String> nodes = wish.call() instanceof Call.Drain drain ? drain.nodeIds() : List.of(map.nodeId());
        // While the only manager is away, any node may miss its heartbeats. A service that does not run may start
        // anywhere.
        boolean anyNode = world.engine().leadsAlone() && nodes.contains(map.nodeId());
        return pin(ties(
                all.stream()
                        .filter(one -> !one.spec().oneShot()
                                && (anyNode
                                        || !map.runs(one.service())
                                        || nodes.stream().anyMatch(node -> isOn(one, node, map)))),
                map));
    }

    /** {@return the same for another node that wants to leave and join again} */
    public static @Nullable Plan beforeLeave(World world, String nodeId) {
        if (world.workload().isEmpty()) {
            return new Plan.Refuse(Reason.DATA_UNKNOWN, "the engine does not list its services");
        }
        TaskMap map = world.memory().tasks();
        TaskMap.Node node = map.nodes().get(nodeId);
        // The tasks of a lost node are replaced whether it leaves or not.
        boolean keepsTasks = node != null && node.lost() == null;
        return protect(
                Exposure.all(map),
                one -> keepsTasks && one.service().nodes().contains(nodeId),
                one -> !one.spec().oneShot() && isOn(one, nodeId, map),
                map);
    }

    private static boolean isOn(Exposure one, String nodeId, TaskMap map) {
        return one.homes().contains(map.host(nodeId));
    }

    private static @Nullable Plan protect(
            List<Exposure> all, Predicate<Exposure> stopped, Predicate<Exposure> toPin, TaskMap map) {
        Plan refusal = refuse(all.stream().filter(stopped), ". To allow it: ");
        return refusal != null ? refusal : pin(ties(all.stream().filter(toPin), map));
    }

    /** {@return the act that makes these pins; null if there are none} */
    public static @Nullable Plan pin(List<Call.Tie> ties) {
        return ties.isEmpty() ? null : new Plan.Act(new Call.Pin(ties), Reason.KEEP_WITH_DATA, Call.Tie.text(ties));
    }

    /**
     * {@return why a force without a leader could part a service from its data, in spite of the pins that follow it; null if it can't}
     * It concerns every host: this one's tasks stop, other managers must join again, and a worker counts as lost unless it finds the
     * new leader within 30 s.
     */
    public static @Nullable Plan ofForce(World world) {
        String wayOut = "start the other managers, or accept that with holdfast heal now";
        Survivors survivors = Survivors.of(world);
        if (survivors == null) {
            return new Plan.Refuse(Reason.DATA_UNKNOWN, wayOut);
        }
        TaskMap map = world.memory().tasks();
        Set<String> living = survivors.nodes();
        return refuse(
                Exposure.all(map).stream()
                        .filter(one -> one.mayMoveTo(living, map))
                        .map(one -> one.kind() == Exposure.Kind.PINNABLE && mayRunElsewhere(one, survivors, map)
                                ? new Exposure(one.service(), one.homes(), Exposure.Kind.MOVING)
                                : one),
                "; " + wayOut + ". To prevent it, while there is a leader: ");
    }

    private static boolean mayRunElsewhere(Exposure one, Survivors survivors, TaskMap map) {
        Stream<String> running = survivors.listed().entrySet().stream()
                .filter(node -> node.getValue().contains(one.spec().id()))
                .map(Map.Entry::getKey);
        return !Stream.concat(running, one.service().starting().stream())
                .map(map::host)
                .allMatch(one.homes()::contains);
    }

    /** {@return the pins that must follow a force} Also after an order, as far as they can. */
    public static List<Call.Tie> pinsForForce(World world) {
        TaskMap map = world.memory().tasks();
        return ties(Exposure.all(map).stream().filter(one -> !one.spec().oneShot()), map);
    }

    /** This host's come first: Swarm replaces its tasks after seconds, and those of lost hosts after half a minute. */
    private static List<Call.Tie> ties(Stream<Exposure> exposed, TaskMap map) {
        return exposed.flatMap(one -> one.tie().stream())
                .sorted(Comparator.comparing(tie -> !tie.host().equals(map.host(map.nodeId()))))
                .toList();
    }

    private static @Nullable Plan refuse(Stream<Exposure> exposed, String advice) {
        List<Exposure> lost =
                exposed.filter(one -> one.kind() != Exposure.Kind.PINNABLE).toList();
        return lost.isEmpty()
                ? null
                : new Plan.Refuse(
                        Reason.DATA_AT_RISK,
                        Excerpt.join("; ", lost.stream().map(Exposure::text).toList()) + advice
                                + Excerpt.join(
                                        "; ",
                                        lost.stream().map(Exposure::remedy).toList())
                                + "; or, if that data may go, add the label holdfast.data=movable");
    }
}
