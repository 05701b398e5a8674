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

/** Meters for the Swarm's state from this node's point of view, and for the healer's decisions and actions. */
final class HealMeters extends SnapshotMeters<HealerStatus> {
    /**
     * The actions that restore access to services. They are counted in {@code holdfast.swarm.cures}. All other
     * actions except the forced new cluster are counted in {@code holdfast.swarm.repairs}.
     */
    private static final Set<Action> SERVICE_REPAIRS = EnumSet.of(
            Action.RESTART_DOCKER,
            Action.DRAIN,
            Action.PAUSE,
            Action.ACTIVATE,
            Action.STOP_CONTAINER,
            Action.START_CONTAINER,
            Action.START_SERVICE,
            Action.REQUEUE,
            Action.RECONNECT,
            Action.REMOVE_LINK);

    HealMeters() {
        gauge("holdfast.swarm.state", "1 for the state that this node sees, 0 for others", HealMeters::stateRows);
        counter("holdfast.swarm.force", "Calls of force-new-cluster", heal -> resultRows(heal, Action.FORCE));
        counter(
                "holdfast.swarm.heal.refusals",
                "Refusals of all rules",
                heal -> rowPerKey("reason", List.of(Reason.values()), Reason::label, heal.refusals()));
        gauge(
                "holdfast.swarm.managers",
                "Managers of the Swarm as last known",
                heal -> singleRow(quorum(heal).members()));
        gauge(
                "holdfast.swarm.managers.reachable",
                "Managers that the leader can reach",
                heal -> singleRow(quorum(heal).votes()));
        gauge("holdfast.swarm.heal.plan", "1, with the current healing plan and its reason", HealMeters::planRow);
        gauge(
                "holdfast.swarm.services.missing",
                "Services with fewer running tasks than wanted",
                HealMeters::missingServicesRow);
        gauge(
                "holdfast.swarm.network.up",
                "1 if this node's part of the overlay networks is alive",
                heal -> serviceHealth(heal).map(services -> row(services.isNetworkUp() ? 1 : 0)));
        gauge(
                "holdfast.swarm.service.faults",
                "Failed checks of published ports and overlay networks, on all nodes",
                heal -> serviceHealth(heal).map(services -> row(services.countReachabilityFaults())));
        counter(
                "holdfast.swarm.cures",
                "Repairs of services that run but are not reachable",
                HealMeters::serviceRepairRows);
        counter("holdfast.swarm.repairs", "All other calls that change the Swarm", HealMeters::otherRepairRows);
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
