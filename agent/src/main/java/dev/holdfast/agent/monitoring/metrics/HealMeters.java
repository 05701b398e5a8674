package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.swarm.core.cluster.Quorum;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.data.Outage;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.world.World;
import io.micrometer.core.instrument.Tags;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Meters for the Swarm's state from this node's point of view, and for the decisions and actions of self-healing. */
final class HealMeters extends SnapshotMeters<HealerStatus> {
    /**
     * The actions that restore access to services. They are counted in {@code holdfast.swarm.service.repairs}. All other
     * actions except the forced new cluster are counted in {@code holdfast.swarm.repairs}.
     */
    private static final Set<Action> SERVICE_REPAIRS = EnumSet.of(
            Action.RESTART_DOCKER,
            Action.DRAIN,
            Action.PAUSE,
            Action.ACTIVATE,
            Action.STOP_CONTAINER,
            Action.CLEAR_ATTACHMENT,
            Action.START_CONTAINER,
            Action.START_SERVICE,
            Action.REQUEUE,
            Action.RECONNECT,
            Action.REMOVE_LINK);

    HealMeters() {
        gauge(
                "holdfast.swarm.state",
                "State of the Swarm as seen by this node: 1 for the current state and 0 for all others",
                HealMeters::stateRows);
        counter(
                "holdfast.swarm.forced.recoveries",
                "Total number of attempts by this host to force a new cluster, by result",
                heal -> resultRows(heal, Action.FORCE));
        counter(
                "holdfast.swarm.actions.blocked",
                "Total number of times that a safety check blocked a recovery or repair action, by reason",
                heal -> rowPerKey("reason", List.of(Reason.values()), Reason::label, heal.refusals()));
        gauge(
                "holdfast.swarm.managers",
                "Last known number of managers in the Swarm",
                heal -> singleRow(quorum(heal).members()));
        gauge(
                "holdfast.swarm.managers.reachable",
                "Number of managers that the Swarm leader reports as reachable",
                heal -> singleRow(quorum(heal).votes()));
        gauge(
                "holdfast.swarm.recovery.plan",
                "A constant 1, labeled with the current decision about a forced recovery and the reason for it",
                HealMeters::planRow);
        gauge(
                "holdfast.swarm.services.degraded",
                "Number of services that have fewer running tasks than desired",
                HealMeters::missingServicesRow);
        gauge(
                "holdfast.swarm.overlay.up",
                "Whether overlay networking works on this node (1) or not (0)",
                heal -> serviceHealth(heal).map(services -> row(services.isNetworkUp() ? 1 : 0)));
        gauge(
                "holdfast.swarm.failing.probes",
                "Number of probes of published ports and overlay networks that are currently failing, across all nodes",
                heal -> serviceHealth(heal).map(services -> row(services.countReachabilityFaults())));
        counter(
                "holdfast.swarm.service.repairs",
                "Total number of actions taken to protect services or restore access to them, such as draining a node or restarting Docker",
                HealMeters::serviceRepairRows);
        counter(
                "holdfast.swarm.repairs",
                "Total number of actions that changed the Swarm, other than forced recoveries and service repairs, by action and result",
                HealMeters::otherRepairRows);
    }

    private static Stream<Row> stateRows(HealerStatus heal) {
        return Stream.of(SwarmState.values())
                .map(state -> row(heal.round().world().docker().is(state) ? 1 : 0, "state", state.name()));
    }

    private static Stream<Row> planRow(HealerStatus heal) {
        Plan plan = heal.round().plan(Rules.FORCE);
        return singleRow(1, "plan", plan.kind(), "reason", plan.reasonLabel());
    }

    private static Quorum quorum(HealerStatus heal) {
        return Quorum.ofReachable(heal.round().world().managers());
    }

    private static Stream<ServiceHealth> serviceHealth(HealerStatus heal) {
        return ServiceHealth.of(heal.round().world()).filter(ServiceHealth::isKnown).stream();
    }

    private static Stream<Row> missingServicesRow(HealerStatus heal) {
        World world = heal.round().world();
        if (world.docker().is(SwarmState.NO_LEADER)) {
            return Stream.of(Outage.of(world, world.docker().leaderSeenAt()))
                    .filter(Outage::known)
                    .map(outage -> row(outage.stoppedServices().size()));
        }
        return serviceHealth(heal)
                .map(services -> row(services.describeMissingTasks().size()));
    }

    private static Stream<Row> resultRows(HealerStatus heal, Action action) {
        Map<Result, Long> results = heal.countResults(action);
        return rowPerKey("result", results.keySet(), Result::label, results);
    }

    private static Stream<Row> serviceRepairRows(HealerStatus heal) {
        return SERVICE_REPAIRS.stream()
                .map(action ->
                        row(resultRows(heal, action).mapToLong(Row::value).sum(), "action", action.label()));
    }

    private static Stream<Row> otherRepairRows(HealerStatus heal) {
        return Stream.of(Action.values())
                .filter(action -> action != Action.FORCE && !SERVICE_REPAIRS.contains(action))
                .flatMap(action ->
                        resultRows(heal, action).map(row -> row.withTags(Tags.of("action", action.label()))));
    }
}
