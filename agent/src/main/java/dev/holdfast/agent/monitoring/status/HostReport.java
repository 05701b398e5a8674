package dev.holdfast.agent.monitoring.status;

import static com.fasterxml.jackson.annotation.JsonInclude.Include.NON_NULL;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.HookCounters;
import dev.holdfast.agent.failover.notify.NotifyEvent;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.finding.RootCauses;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import dev.holdfast.vrrp.engine.spec.Transport;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.fsm.VrrpState;
import dev.holdfast.vrrp.policy.RiseFall;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What a host tells of itself: {@code /api/v1/status} and {@code status --json}. The names are those of the JSON. Holds no secrets.
 *
 * @param startsAt until when all instances only listen
 * @param swarm null if it is not watched
 * @param addresses at which this agent can be asked
 * @param interfaces those in use, with their own addresses
 */
public record HostReport(
        String node,
        String version,
        List<Finding> problems,
        Config config,
        List<Instance> instances,
        List<SyncGroup> groups,
        List<ServiceAddress> serviceAddresses,
        @Nullable Instant startsAt,
        Map<String, Map<String, Long>> strayRejects,

        @JsonSerialize(nullsUsing = ReportCodec.NoSwarm.class)
        @JsonDeserialize(using = ReportCodec.MaybeSwarm.class)
        @Nullable
        SwarmReport swarm,

        @JsonInclude(NON_NULL) SwarmReport.@Nullable Maintenance managers,
        PeersStatus peers,
        @Nullable AlertStatus alerts,
        List<SettingStatus> settings,
        boolean maintenance,
        AgentStatus.@Nullable ProcessCounters process,
        List<String> addresses,
        Map<String, List<String>> interfaces) {

    /** The configuration in use. */
    public record Config(String file, List<String> warnings) {}

    /** One virtual router. Its addresses have their prefix lengths. */
    public record Instance(
            String name,
            VrrpState state,
            Instant since,
            String reason,
            int priority,
            int effectivePriority,
            int vrid,
            int version,
            String family,
            @JsonProperty("interface") String interfaceName,
            TransportMode transport,
            boolean trackInterface,
            boolean preempt,
            int downTimerAdverts,
            long advertIntervalMillis,
            @JsonInclude(NON_NULL) @Nullable Mac virtualMac,
            List<String> addresses,
            List<String> excludedAddresses,
            List<String> heldAddresses,
            @Nullable Master master,
            List<String> faults,
            List<Conflict> vipConflicts,
            @JsonInclude(NON_NULL) @Nullable Skew clockDifference,
            long advertsSent,
            long advertsReceived,
            Map<String, Long> rejected,
            List<Sender> refused,
            Map<VrrpState, Long> transitions,
            List<Tracker> trackers,
            @Nullable Hooks hooks) {}

    /** How adverts travel. */
    public enum TransportMode implements LabelledEnum {
        MULTICAST,
        UNICAST
    }

    /** A virtual MAC address. */
    public record Mac(@JsonProperty("interface") String interfaceName, String address) {}

    /** The MASTER that an instance knows. */
    public record Master(String address, int priority) {}

    /** Another host that answers for an address. */
    public record Conflict(String address, String mac, Instant since, String advice) {}

    /** A host whose signed adverts show another time. */
    public record Skew(String address, long secondsAhead, String text) {}

    /** A host whose adverts are refused. */
    public record Sender(String address, String reason) {}

    /** A tracker, and what it does to one instance. */
    public record Tracker(
            String name,
            TrackerKind kind,
            RiseFall.State state,
            String detail,
            int weight,
            int points,
            boolean fault) {}

    /** Runs of hooks since the start. */
    public record Hooks(long succeeded, long failed, long dropped) {}

    /** A sync group. */
    public record SyncGroup(String name, VrrpState state, Instant since, List<String> members, Hooks hooks) {}

    /** {@return whether it has a receiver for messages} */
    public boolean sendsAlerts() {
        return alerts != null && !alerts.receivers().isEmpty();
    }

    public static HostReport of(AgentStatus status, List<String> addresses, Map<String, List<String>> interfaces) {
        Map<String, Map<String, Long>> stray = new HashMap<>();
        status.strayRejects().forEach((name, reasons) -> stray.put(name, labelled(reasons)));
        return new HostReport(
                status.node(),
                status.version(),
                RootCauses.group(HostFindings.of(status)),
                new Config(
                        status.configuration().file(),
                        texts(status.configuration().warnings())),
                status.instances().stream()
                        .map(each -> instance(each.vrrp(), each.trackers(), status.hooks()))
                        .toList(),
                status.vrrp().groups().stream()
                        .map(each -> group(each, status.hooks()))
                        .toList(),
                status.serviceAddresses(),
                status.vrrp().startsAt().orElse(null),
                stray,
                status.healing().map(SwarmReport::of).orElse(null),
                status.healing().map(SwarmReport.Maintenance::of).orElse(null),
                status.peers(),
                status.alerts(),
                status.settings(),
                status.maintenance().includesThisHost(),
                status.process(),
                addresses,
                interfaces);
    }

    private static Instance instance(InstanceStatus vrrp, List<TrackerEffect> trackers, HookCounters.Totals hooks) {
        InstanceSpec spec = vrrp.spec();
        return new Instance(
                spec.name(),
                vrrp.state(),
                vrrp.since(),
                vrrp.reason().text(),
                spec.priority(),
                vrrp.effectivePriority(),
                spec.virtualRouterId(),
                spec.version().number(),
                spec.family().name().toLowerCase(Locale.ROOT),
                spec.interfaceName(),
                spec.transport() instanceof Transport.Unicast ? TransportMode.UNICAST : TransportMode.MULTICAST,
                spec.followsInterface(),
                spec.preempt(),
                spec.downTimerAdverts(),
                spec.advertInterval().toMillis(),
                spec.virtualMac()
                        .map(mac -> new Mac(mac.interfaceName(), mac.addressText()))
                        .orElse(null),
                texts(spec.addresses()),
                texts(spec.excludedAddresses()),
                texts(vrrp.heldAddresses()),
                vrrp.masterAddress()
                        .map(address -> new Master(address.toString(), vrrp.masterPriority()))
                        .orElse(null),
                vrrp.faults(),
                vrrp.conflicts().stream()
                        .map(one -> new Conflict(one.address().toString(), one.mac(), one.since(), VipConflict.ADVICE))
                        .toList(),
                vrrp.clock()
                        .map(clock -> new Skew(clock.host().toString(), clock.secondsAhead(), clock.toString()))
                        .orElse(null),
                vrrp.advertsSent(),
                vrrp.advertsReceived(),
                labelled(vrrp.rejected()),
                vrrp.refused().stream()
                        .map(one ->
                                new Sender(one.host().toString(), one.reason().label()))
                        .toList(),
                vrrp.transitions(),
                trackers.stream().map(HostReport::tracker).toList(),
                hooks(hooks, spec.name()));
    }

    private static Tracker tracker(TrackerEffect effect) {
        TrackerStatus it = effect.tracker();
        return new Tracker(
                it.name(),
                it.kind(),
                it.state(),
                it.detail().orElse(""),
                effect.weight(),
                effect.points(),
                effect.fault());
    }

    private static SyncGroup group(GroupStatus group, HookCounters.Totals totals) {
        Hooks hooks = hooks(totals, NotifyEvent.groupSubject(group.name()));
        return new SyncGroup(group.name(), group.state(), group.since(), group.members(), hooks);
    }

    private static Hooks hooks(HookCounters.Totals all, String subject) {
        return new Hooks(
                all.succeeded().getOrDefault(subject, 0L),
                all.failed().getOrDefault(subject, 0L),
                all.dropped().getOrDefault(subject, 0L));
    }

    private static List<String> texts(Collection<?> values) {
        return values.stream().map(Object::toString).toList();
    }

    private static Map<String, Long> labelled(Map<RejectReason, Long> counts) {
        return counts.keySet().stream().collect(Collectors.toMap(RejectReason::label, counts::get));
    }
}
