package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.monitoring.status.AgentStatus;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.wire.RejectReason;
import io.micrometer.core.instrument.Tags;
import java.util.List;
import java.util.Locale;
import java.util.function.Function;
import java.util.stream.Stream;

/** Meters for the VRRP instances and their sync groups: state, priority, advertisements and address conflicts. */
final class VrrpMeters extends SnapshotMeters<AgentStatus> {
    VrrpMeters() {
        gauge("holdfast.vrrp.state", "0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT", perInstance(VrrpMeters::stateRow));
        gauge(
                "holdfast.vrrp.priority",
                "Effective priority, 1..255",
                perInstance(vrrp -> singleRow(vrrp.effectivePriority())));
        gauge(
                "holdfast.vrrp.addresses.held",
                "Virtual addresses on the interface now",
                perInstance(vrrp -> singleRow(vrrp.heldAddresses().size())));
        counter(
                "holdfast.vrrp.transitions",
                "How often a state was entered",
                perInstance(vrrp -> rowPerKey("to", List.of(VrrpState.values()), VrrpState::name, vrrp.transitions())));
        counter(
                "holdfast.vrrp.adverts.sent",
                "Advertisements sent",
                perInstance(vrrp -> singleRow(vrrp.advertsSent())));
        counter(
                "holdfast.vrrp.adverts.received",
                "Advertisements accepted",
                perInstance(vrrp -> singleRow(vrrp.advertsReceived())));
        counter(
                "holdfast.vrrp.resignations.sent",
                "Advertisements sent with priority 0",
                perInstance(vrrp -> singleRow(vrrp.resignationsSent())));
        counter(
                "holdfast.vrrp.resignations.received",
                "Advertisements accepted with priority 0",
                perInstance(vrrp -> singleRow(vrrp.resignationsReceived())));
        counter(
                "holdfast.vrrp.rejected",
                "Datagrams refused",
                perInstance(vrrp ->
                        rowPerKey("reason", List.of(RejectReason.values()), RejectReason::label, vrrp.rejected())));
        gauge(
                "holdfast.vrrp.vip.conflict",
                "Virtual addresses that another host holds too, now",
                perInstance(vrrp -> singleRow(vrrp.conflicts().size())));
        counter(
                "holdfast.vrrp.vip.conflicts",
                "Other holders found while MASTER",
                perInstance(vrrp -> singleRow(vrrp.conflictsFound())));
        counter(
                "holdfast.vrrp.stray.rejected",
                "Datagrams refused that belong to no instance",
                VrrpMeters::strayRejectRows);
        gauge(
                "holdfast.vrrp.group.state",
                "Sync group: 0 INIT, 1 BACKUP, 2 MASTER, 3 FAULT",
                status -> status.vrrp().groups().stream()
                        .map(group -> row(group.state().code(), "group", group.name())));
    }

    /**
     * Applies {@code rows} to each VRRP instance, and tags the result with the instance's name. The tag is not
     * called {@code instance}, because Prometheus uses that label for the scrape target.
     */
    static Function<AgentStatus, Stream<Row>> perInstance(Function<InstanceStatus, Stream<Row>> rows) {
        return status -> status.instances().stream()
                .map(AgentStatus.Instance::vrrp)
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

    private static Stream<Row> strayRejectRows(AgentStatus status) {
        Stream.Builder<Row> rows = Stream.builder();
        status.strayRejects()
                .forEach((name, reasons) -> reasons.forEach(
                        (reason, count) -> rows.add(row(count, "interface", name, "reason", reason.label()))));
        return rows.build();
    }
}
