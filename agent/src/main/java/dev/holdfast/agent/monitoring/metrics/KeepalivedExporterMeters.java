package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.monitoring.status.AgentSnapshot;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.wire.RejectReason;
import io.micrometer.core.instrument.Tags;
import java.util.function.Function;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * Exports the VRRP meters under the names, labels and types of mehdy/keepalived-exporter, so that existing
 * dashboards and alert rules keep working after a migration from keepalived.
 */
final class KeepalivedExporterMeters extends SnapshotMeters<Scrape> {
    KeepalivedExporterMeters() {
        gauge(
                "keepalived.up",
                "Whether the agent responded to this scrape (1) or not (0)",
                scrape -> singleRow(scrape.up()));
        gauge(
                "keepalived.vrrp.state",
                "State of the VRRP instance: 0 = INIT, 1 = BACKUP, 2 = MASTER, 3 = FAULT",
                scrape -> instances(scrape).flatMap(KeepalivedExporterMeters::stateRows));
        counter(
                "keepalived.advertisements.received",
                "Total number of valid VRRP advertisements received",
                perInstance(InstanceStatus::advertisementsReceived));
        counter(
                "keepalived.advertisements.sent",
                "Total number of VRRP advertisements sent",
                perInstance(InstanceStatus::advertisementsSent));
        counter(
                "keepalived.become.master",
                "Total number of transitions to MASTER",
                perInstance(KeepalivedExporterMeters::timesBecameMaster));
        counter(
                "keepalived.release.master",
                "Total number of transitions from MASTER to another state",
                perInstance(vrrp -> timesBecameMaster(vrrp) - (vrrp.state() == VrrpState.MASTER ? 1 : 0)));
        counter(
                "keepalived.priority.zero.received",
                "Total number of valid advertisements received with priority 0",
                perInstance(InstanceStatus::resignationsReceived));
        counter(
                "keepalived.priority.zero.sent",
                "Total number of advertisements sent with priority 0",
                perInstance(InstanceStatus::resignationsSent));
        counter(
                "keepalived.packet.length.errors",
                "Total number of packets rejected because of an invalid length",
                rejected(RejectReason.TRUNCATED, RejectReason.LENGTH));
        counter(
                "keepalived.ip.ttl.errors",
                "Total number of packets rejected because of an invalid TTL",
                rejected(RejectReason.TTL));
        counter(
                "keepalived.invalid.type.received",
                "Total number of packets rejected because of an invalid type",
                rejected(RejectReason.TYPE));
        counter(
                "keepalived.address.list.errors",
                "Total number of packets rejected because of a mismatched address list",
                rejected(RejectReason.ADDRESS_LIST, RejectReason.FOREIGN_ROUTER));
        counter(
                "keepalived.advertisements.interval.errors",
                "Total number of packets rejected because of a mismatched or invalid advertisement interval",
                rejected(RejectReason.ADVERTISEMENT_INTERVAL, RejectReason.ZERO_INTERVAL));
        counter(
                "keepalived.authentication.invalid",
                "Always 0, because an unknown authentication type is counted as a mismatch",
                perInstance(_ -> 0));
        counter(
                "keepalived.authentication.mismatch",
                "Total number of packets rejected because of a mismatched authentication type",
                rejected(RejectReason.AUTH_TYPE));
        counter(
                "keepalived.authentication.failure",
                "Total number of packets rejected because of a wrong password or HMAC",
                rejected(
                        RejectReason.AUTH_DATA,
                        RejectReason.HMAC_MISSING,
                        RejectReason.HMAC_MALFORMED,
                        RejectReason.HMAC_STALE,
                        RejectReason.HMAC_UNKNOWN_KEY,
                        RejectReason.HMAC_BAD,
                        RejectReason.HMAC_REPLAY));
        gauge(
                "keepalived.script.status",
                "Status of the track script: 0 = BAD, 1 = GOOD",
                perScript(TrackerAndHookMeters::upValue));
        gauge(
                "keepalived.script.state",
                "Always 0 (idle), because Holdfast does not export whether a track script is running",
                perScript(_ -> 0));
    }

    private static Stream<InstanceStatus> instances(Scrape scrape) {
        return scrape.status().stream()
                .flatMap(status -> status.instances().stream())
                .map(AgentSnapshot.Instance::vrrp);
    }

    private static Tags tags(InstanceSpec spec) {
        return Tags.of(
                "iname", spec.name(), "intf", spec.interfaceName(), "vrid", Integer.toString(spec.virtualRouterId()));
    }

    private static Stream<Row> stateRows(InstanceStatus vrrp) {
        InstanceSpec spec = vrrp.spec();
        return spec.addresses().stream()
                .map(vip -> tags(spec)
                        .and("intf", vip.options().device().orElse(spec.interfaceName()))
                        .and("ip.address", formatAddress(vip)))
                .map(tags -> new Row(tags, vrrp.state().code()));
    }

    /** Formats an address as keepalived does: without the prefix length if that is /32 or /128. */
    private static String formatAddress(VipAddress vip) {
        boolean isHostPrefix = vip.prefixLength() == vip.address().family().addressBytes() * Byte.SIZE;
        return isHostPrefix ? vip.address().toString() : vip.address() + "/" + vip.prefixLength();
    }

    private static long timesBecameMaster(InstanceStatus vrrp) {
        return vrrp.transitions().getOrDefault(VrrpState.MASTER, 0L);
    }

    private static Function<Scrape, Stream<Row>> perInstance(ToLongFunction<InstanceStatus> value) {
        return scrape -> instances(scrape).map(vrrp -> new Row(tags(vrrp.spec()), value.applyAsLong(vrrp)));
    }

    private static Function<Scrape, Stream<Row>> rejected(RejectReason... reasons) {
        return perInstance(vrrp -> Stream.of(reasons)
                .mapToLong(reason -> vrrp.rejected().getOrDefault(reason, 0L))
                .sum());
    }

    private static Function<Scrape, Stream<Row>> perScript(ToLongFunction<TrackerStatus> value) {
        return scrape -> scrape.status().stream()
                .flatMap(TrackerAndHookMeters::trackersWithResult)
                .filter(tracker -> tracker.kind() == TrackerKind.SCRIPT)
                .map(tracker -> row(value.applyAsLong(tracker), "name", tracker.name()));
    }
}
