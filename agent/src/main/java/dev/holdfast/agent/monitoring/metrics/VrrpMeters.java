package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.wire.RejectReason;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;

/** Meters for the VRRP instances and their sync groups: state, priority, advertisements and address conflicts. */
final class VrrpMeters extends SnapshotMeters<AgentSnapshot> {
    VrrpMeters() {
        gauge(
                "holdfast.vrrp.state",
                "State of the VRRP instance: 0 = INIT, 1 = BACKUP, 2 = MASTER, 3 = FAULT",
                perInstance(VrrpMeters::stateRow));
        gauge(
                "holdfast.vrrp.priority",
                "Effective VRRP priority, including tracker weights, from 1 to 255",
                perInstance(vrrp -> singleRow(vrrp.effectivePriority())));
        gauge(
                "holdfast.vrrp.vips.assigned",
                "Number of the instance's VIPs that are currently assigned to this host",
                perInstance(vrrp -> singleRow(vrrp.heldAddresses().size())));
        counter(
                "holdfast.vrrp.transitions",
                "Total number of VRRP state transitions, by new state",
                perInstance(vrrp -> rowPerKey("to", List.of(VrrpState.values()), VrrpState::name, vrrp.transitions())));
        counter(
                "holdfast.vrrp.advertisements.sent",
                "Total number of VRRP advertisements sent",
                perInstance(vrrp -> singleRow(vrrp.advertisementsSent())));
        counter(
                "holdfast.vrrp.advertisements.received",
                "Total number of valid VRRP advertisements received",
                perInstance(vrrp -> singleRow(vrrp.advertisementsReceived())));
        counter(
                "holdfast.vrrp.priority.zero.sent",
                "Total number of advertisements sent with priority 0, which gives up the MASTER role",
                perInstance(vrrp -> singleRow(vrrp.resignationsSent())));
        counter(
                "holdfast.vrrp.priority.zero.received",
                "Total number of valid advertisements received with priority 0",
                perInstance(vrrp -> singleRow(vrrp.resignationsReceived())));
        counter(
                "holdfast.vrrp.rejected",
                "Total number of VRRP packets for the instance that were rejected, by reason",
                perInstance(vrrp ->
                        rowPerKey("reason", List.of(RejectReason.values()), RejectReason::label, vrrp.rejected())));
        gauge(
                "holdfast.vrrp.conflicting.vips",
                "Number of the instance's VIPs that another host is currently using as well",
                perInstance(vrrp -> singleRow(vrrp.conflicts().size())));
        counter(
                "holdfast.vrrp.vip.conflicts",
                "Total number of times that another host was found using a VIP while this host was MASTER",
                perInstance(vrrp -> singleRow(vrrp.conflictsFound())));
        counter(
                "holdfast.vrrp.unmatched.packets",
                "Total number of VRRP packets that were rejected without matching any instance, by reason",
                VrrpMeters::strayRejectRows);
        gauge(
                "holdfast.vrrp.group.state",
                "State of the sync group: 0 = INIT, 1 = BACKUP, 2 = MASTER, 3 = FAULT",
                status -> status.vrrp().groups().stream()
                        .map(group -> row(group.state().code(), "group", group.name())));
    }

    /**
     * Applies {@code rows} to each VRRP instance, and tags the result with the instance's name. The tag is not
     * called {@code instance}, because Prometheus uses that label for the scrape target.
     */
    static Function<AgentSnapshot, Stream<Row>> perInstance(Function<InstanceStatus, Stream<Row>> rows) {
        return status -> status.instances().stream()
                .map(AgentSnapshot.Instance::vrrp)
                .flatMap(vrrp -> rows.apply(vrrp)
                        .map(row -> row.withTags(
                                Tags.of("vrrp.instance", vrrp.spec().name()))));
    }

    private static Stream<Row> stateRow(InstanceStatus vrrp) {
        InstanceSpec spec = vrrp.spec();
        Tags tags = Tags.of("vrid", Integer.toString(spec.virtualRouterId()))
                .and("interface", spec.interfaceName())
                .and("family", spec.family().name().toLowerCase(Locale.ROOT));
        return Stream.of(new Row(tags, vrrp.state().code()));
    }

    private static Stream<Row> strayRejectRows(AgentSnapshot status) {
        Stream.Builder<Row> rows = Stream.builder();
        status.strayRejects()
                .forEach((name, reasons) -> reasons.forEach(
                        (reason, count) -> rows.add(row(count, "interface", name, "reason", reason.label()))));
        return rows.build();
    }
}
