package dev.holdfast.agent.monitoring.status;

import dev.holdfast.agent.cluster.SettingStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.monitoring.status.host.HttpRefusal;
import dev.holdfast.agent.monitoring.status.host.InstanceReport;
import dev.holdfast.agent.monitoring.status.host.PlanReport;
import dev.holdfast.agent.monitoring.status.host.QuarantineReport;
import dev.holdfast.agent.monitoring.status.host.ServiceList;
import dev.holdfast.agent.monitoring.status.host.ServicesReport;
import dev.holdfast.agent.monitoring.status.host.SwarmMembership;
import dev.holdfast.agent.monitoring.status.host.SwarmReport;
import dev.holdfast.agent.monitoring.status.host.VrrpReport;
import dev.holdfast.agent.runtime.text.Installation;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.address.ServiceAddress;
import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.ConnectionFault;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.NodeRole;
import dev.holdfast.swarm.core.cluster.NodeState;
import dev.holdfast.swarm.core.cluster.Reachability;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.policy.RiseFall;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Status reports for {@code StatusFormatTest}. The full samples give every component a value, so that every JSON key
 * appears. They do not describe a consistent cluster.
 */
public final class SampleReports {
    public static final Instant TIME = Instant.parse("2026-03-01T12:00:00Z");

    private SampleReports() {}

    public static HostReport fullHost() {
        return new HostReport(
                "cube01",
                "1.2.3",
                List.of(problem()),
                new HostReport.Config("/etc/holdfast/holdfast.conf", Optional.of(Installation.PACKAGE)),
                vrrp(),
                Optional.of(swarm()),
                Optional.of(serviceList()),
                peers(),
                Optional.of(new AlertStatus(
                        List.of("alerts.url"),
                        /* delivered= */ 4,
                        /* failed= */ 1,
                        Map.of("alerts.url", "no answer [timeout]"))),
                List.of(new SettingStatus(
                        SettingKey.POLICY, "guarded", /* inFile= */ true, /* overridesCluster= */ true)),
                /* maintenance= */ true,
                /* linkDown= */ false,
                Optional.of(new AgentSnapshot.ProcessCounters(
                        /* reloads= */ 1,
                        /* reloadsRefused= */ 2,
                        /* logLinesDropped= */ 3,
                        /* httpOpen= */ true,
                        Map.of(HttpRefusal.SLOW_READER.label(), 5L),
                        List.of("history"))),
                new HostReport.Network(List.of("10.0.0.1"), Map.of("eth0", List.of("10.0.0.1/24")), Optional.empty()));
    }

    /** Returns a report without any optional value, to show how each absent value is written. */
    static HostReport sparseHost() {
        return Reports.read(Reports.withHostDefaults(Reports.parse("""
                {"node": "cube02", "instances": [{"trackers": [{"kind": "script", "state": "UNKNOWN"}]}],
                 "peers": {"enabled": true, "agents": [{}]},
                 "swarm": {"reason": "not-master", "services": {},
                           "conditions": [{}], "witnesses": [{}], "managers": [{}]}}""")), HostReport.class);
    }

    /** Returns a cluster of one host without a status, one with a sparse report, and one that is unreachable. */
    public static ClusterReport cluster() {
        var responding =
                ClusterReport.Agent.responding(Optional.of("10.0.0.2"), sparseHost(), /* clockSkewSeconds= */ 2);
        var unreachable = ClusterReport.Agent.unreachable(Optional.of("10.0.0.3"), Optional.of("cube03"), "no answer")
                .withUnreachableReason(ClusterReport.UnreachableReason.MAINTENANCE)
                .withLastAnswer(TIME);
        var holder =
                new ClusterReport.AddressHolder(List.of("10.0.0.70"), Optional.of("cube01"), Optional.of("cube02"));
        return new ClusterReport(
                List.of(ClusterReport.Agent.local(Optional.empty()), responding, unreachable),
                List.of(problem()),
                List.of(holder),
                Optional.of(serviceList()),
                TIME);
    }

    /** Returns a problem with one effect. */
    public static Finding problem() {
        return Finding.of(FindingCode.SWARM_NO_LEADER, Finding.SWARM)
                .with("hostsLost", true)
                .with("waitForManagers", "2 min")
                .with("degradedServices", List.of("shop_web"))
                .with(Finding.REASON, "services-still-running")
                .with(Finding.RUN_ON, "cube02")
                .asRemote("cube02")
                .withEffects(List.of(Finding.of(FindingCode.NODE_DOWN, "cube03")));
    }

    private static VrrpReport vrrp() {
        return new VrrpReport(
                List.of(instance()),
                List.of(new GroupStatus("G1", List.of("VI_1"), VrrpState.MASTER, TIME)),
                List.of(new ServiceAddress(
                        "10.0.0.53", Optional.of("dns"), List.of("cube01"), List.of("cube01", "cube02"))),
                Optional.of(TIME),
                Map.of("eth1", Map.of("unknown_vrid", 6L)));
    }

    private static InstanceReport instance() {
        var config = new InstanceReport.Config(
                /* priority= */ 100,
                /* vrid= */ 51,
                /* version= */ 2,
                "ipv4",
                "eth0",
                InstanceReport.TransportMode.UNICAST,
                /* trackInterface= */ true,
                /* preempt= */ true,
                /* downTimerAdvertisements= */ 3,
                /* advertisementIntervalMillis= */ 1000,
                Optional.of(new InstanceReport.Mac("vrrp.51", "00:00:5e:00:01:33")));
        var vips = new InstanceReport.VirtualAddresses(
                List.of("10.0.0.70/24"),
                List.of("10.0.0.71/24"),
                List.of("10.0.0.70/24", "10.0.0.71/24"),
                List.of(new VipConflict(IpAddress.parse("10.0.0.70"), "02:00:00:00:00:07", TIME)));
        var advertisements = new InstanceReport.Advertisements(
                /* advertisementsSent= */ 12, /* advertisementsReceived= */ 34, Map.of("ttl", 5L));

        var tracker = new TrackerEffect(
                new TrackerStatus(
                        "api",
                        TrackerKind.SCRIPT,
                        RiseFall.State.DOWN,
                        /* forbidsPreemption= */ false,
                        Optional.of("exit status 1")),
                /* weight= */ -10,
                /* points= */ -10,
                /* fault= */ true);
        return new InstanceReport(
                "VI_1",
                VrrpState.MASTER,
                TIME,
                "started",
                /* effectivePriority= */ 90,
                config,
                vips,
                Optional.of(new InstanceReport.Master("10.0.0.1", 90)),
                List.of("script api"),
                advertisements,
                Map.of(VrrpState.MASTER, 4L),
                List.of(tracker));
    }

    private static SwarmReport swarm() {
        var poll = new SwarmReport.LastPoll(
                Optional.of(SwarmState.NO_LEADER),
                Optional.of("no leader"),
                Optional.of(ConnectionFault.NOT_RUNNING),
                Optional.of(TIME.minusSeconds(30)),
                Optional.of(TIME));

        return new SwarmReport(
                poll,
                RecoveryPolicy.GUARDED,
                /* master= */ true,
                plan("wait"),
                List.of(new SwarmReport.Condition(/* holds= */ false, "A condition.", Optional.of("an objection"))),
                /* attempts= */ 1,
                Optional.of(new SwarmReport.LastForce(TIME, Result.SUCCESS)),
                List.of(new SwarmReport.WitnessProbe("gateway", Optional.of("10.0.0.254"), /* answers= */ true)),
                Optional.of(new RecoveryProgress(
                        Recovery.Phase.RESTART,
                        RecoveryProgress.State.BLOCKED,
                        Optional.of("a detail"),
                        List.of(Recovery.Phase.SNAPSHOT))),
                Optional.of(new QuarantineReport(
                        Situation.Kind.DIVERGED, List.of("cube02"), List.of("1 secret"), List.of("db"))),
                List.of(new SwarmReport.Repair("rejoin", plan("would-leave"))),
                Map.of("witness-unreachable", 3L),
                Optional.of(services()),
                membership());
    }

    private static PlanReport plan(String kind) {
        return new PlanReport(
                kind, Optional.of(Reason.RECOVERY_DELAY), "an explanation", Optional.of(TIME.plusSeconds(20)));
    }

    private static ServicesReport services() {
        return new ServicesReport("a summary", List.of("db"), List.of("web"), List.of("a UDP port"));
    }

    private static SwarmMembership membership() {
        var manager = new Manager(
                "n1",
                Optional.of("cube01"),
                Optional.of(new Endpoint("10.0.0.1", 2377)),
                Optional.of(Reachability.REACHABLE),
                /* leader= */ true);
        return new SwarmMembership(
                Optional.of("n1"),
                Optional.of("cluster1"),
                new StateVersion(/* epoch= */ 2, /* index= */ 345),
                List.of(manager),
                List.of(new SwarmMembership.Node(
                        "n1",
                        Optional.of("cube01"),
                        Optional.of("10.0.0.1"),
                        /* ready= */ true,
                        Optional.of(NodeState.READY),
                        Optional.of(NodeRole.MANAGER),
                        Optional.of(Availability.DRAIN),
                        /* onHold= */ true,
                        Optional.of(Reason.OLD_TASKS_RUNNING))),
                Optional.of("cube01 (10.0.0.1:2377)"));
    }

    private static ServiceList serviceList() {
        var service = new ServiceList.Service(
                "db",
                ServiceList.State.DEGRADED,
                /* running= */ Optional.of(1),
                /* desired= */ Optional.of(2),
                List.of("cube01"),
                Optional.of(ServiceList.Pinning.PINNED),
                List.of("cube01", "cube02"));
        return new ServiceList(/* current= */ true, List.of(service), /* omitted= */ 0);
    }

    private static PeersStatus peers() {
        var peer = new PeersStatus.Peer(
                Optional.of("cube02"),
                Optional.of("10.0.0.2:9652"),
                /* member= */ true,
                /* connected= */ false,
                /* heardSecondsAgo= */ Optional.of(1L),
                /* master= */ true,
                Optional.of(SwarmState.HAS_LEADER),
                Optional.of("not connected yet"));
        return new PeersStatus(
                /* enabled= */ true,
                "listening",
                /* configured= */ 3,
                List.of(peer),
                Map.of("report", Map.of("success", 7L)),
                Map.of("wrong-token", 8L),
                Map.of("b", List.of("10.0.0.2", "10.0.0.4")),
                /* awaitsSigning= */ true);
    }
}
