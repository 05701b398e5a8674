package dev.holdfast.agent.metrics;

import dev.holdfast.swarm.HealStatus;
import dev.holdfast.swarm.core.cluster.Outage;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.journal.ForceResult;
import io.micrometer.core.instrument.MeterRegistry;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** The Swarm as this node sees it, and healing. */
final class HealMeters extends SnapshotMeters<HealStatus> {
    @Override
    public void bindTo(MeterRegistry registry) {
        gauge(
                registry,
                "holdfast.swarm.state",
                "1 for the state that this node sees, 0 for others",
                heal -> each("state", List.of(SwarmState.values()), SwarmState::name, Map.of(heal.state(), 1L)));
        counter(
                registry,
                "holdfast.swarm.force",
                "Calls of force-new-cluster",
                heal -> each("result", List.of(ForceResult.values()), ForceResult::label, heal.forces()));
        counter(
                registry,
                "holdfast.swarm.heal.refusals",
                "Refusals to heal",
                heal -> each("reason", Reason.HEAL_REFUSALS, Reason::label, heal.refusals()));
        gauge(
                registry,
                "holdfast.swarm.managers",
                "Managers of the Swarm as last known",
                heal -> one(heal.managers().size()));
        gauge(
                registry,
                "holdfast.swarm.managers.reachable",
                "Managers that the leader can reach",
                heal -> one(heal.managers().stream()
                        .filter(manager -> manager.reachability().equals("reachable"))
                        .count()));
        gauge(
                registry,
                "holdfast.swarm.heal.plan",
                "1, with the current healing plan and its reason",
                heal -> one(1, "plan", heal.plan().kind(), "reason", heal.plan().reasonLabel()));
        gauge(
                registry,
                "holdfast.swarm.services.missing",
                "Services with fewer running tasks than wanted",
                HealMeters::missing);
        gauge(
                registry,
                "holdfast.swarm.network.up",
                "1 if this node's part of the overlay networks is alive",
                heal -> services(heal).map(services -> row(services.networkUp() ? 1 : 0)));
        gauge(
                registry,
                "holdfast.swarm.service.faults",
                "What clients of this host do not reach: names, tasks, published ports",
                heal -> services(heal).map(services -> row(services.unreached())));
        counter(
                registry,
                "holdfast.swarm.cures",
                "Repairs of services that run but are not reachable",
                HealMeters::cures);
    }

    private static Stream<ServiceHealth> services(HealStatus heal) {
        return Optional.ofNullable(heal.services()).filter(ServiceHealth::isKnown).stream();
    }

    private static Stream<Row> missing(HealStatus heal) {
        ServiceHealth services = heal.services();
        if (services != null && services.isKnown()) {
            return one(services.missing().size());
        }
        Outage outage = heal.outage();
        return outage != null && outage.known() ? one(outage.missing().size()) : Stream.empty();
    }

    private static Stream<Row> cures(HealStatus heal) {
        return HealStatus.CURES.stream().map(action -> {
            HealStatus.Count count = heal.cures().getOrDefault(action, HealStatus.Count.NONE);
            return row(count.succeeded() + count.failed(), "action", action.label());
        });
    }
}
