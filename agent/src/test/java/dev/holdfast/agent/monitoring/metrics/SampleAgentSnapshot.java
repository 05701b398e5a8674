package dev.holdfast.agent.monitoring.metrics;

import dev.holdfast.agent.Fixtures;
import dev.holdfast.agent.cluster.heal.HealerStatus;
import dev.holdfast.agent.cluster.peers.PeersStatus;
import dev.holdfast.agent.failover.notify.HookCounters;
import dev.holdfast.agent.failover.track.TrackerEffect;
import dev.holdfast.agent.failover.track.TrackerStatus;
import dev.holdfast.agent.monitoring.status.Reports;
import dev.holdfast.agent.monitoring.status.WorldFixtures;
import dev.holdfast.agent.monitoring.status.host.AgentSnapshot;
import dev.holdfast.agent.monitoring.status.host.AlertStatus;
import dev.holdfast.agent.monitoring.status.host.HttpRefusal;
import dev.holdfast.agent.monitoring.status.triage.PlannedWork;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.vrrp.election.TransitionReason;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.engine.status.EngineStatus;
import dev.holdfast.vrrp.engine.status.EngineStatus.GroupStatus;
import dev.holdfast.vrrp.engine.status.InstanceStatus;
import dev.holdfast.vrrp.engine.status.VipConflict;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.policy.RiseFall;
import dev.holdfast.vrrp.wire.RejectReason;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Sample snapshots of an agent that is the VRRP MASTER, with non-zero counters, for tests of the metrics. */
final class SampleAgentSnapshot {
    private static final TrackerStatus FAILED_SCRIPT = new TrackerStatus(
            "api",
            TrackerKind.SCRIPT,
            RiseFall.State.DOWN,
            /* forbidsPreemption= */ false,
            Optional.of("exit status 1"));

    private SampleAgentSnapshot() {}

    /** Returns a status in which the Swarm has no leader and one tracker has no result yet. */
    static AgentSnapshot withoutLeader() {
        TrackerStatus unknown = new TrackerStatus(
                "eth5",
                TrackerKind.INTERFACE,
                RiseFall.State.UNKNOWN,
                /* forbidsPreemption= */ false,
                /* detail= */ Optional.empty());
        return create(List.of(FAILED_SCRIPT, unknown), WorldFixtures.inState(SwarmState.NO_LEADER));
    }

    /** Returns a status that yields at least one sample of every metric. */
    static AgentSnapshot withAllMetrics() {
        var serviceAddress = new AddressReport.Router(
                "10.0.0.53", AddressReport.Kind.SERVICE, AddressReport.ElectionRole.OUT, Optional.empty());
        World world = WorldFixtures.inState(SwarmState.HAS_LEADER)
                .update(new Observation.RoutersChanged("cube01", List.of(serviceAddress)));
        Workload noServices =
                new Workload(/* services= */ List.of(), /* tasks= */ List.of(), /* includesEndedTasks= */ true);
        return create(
                List.of(FAILED_SCRIPT),
                WorldFixtures.withQueryResult(world, new Query.ListServices(), new ApiReply.Ok<>(noServices)));
    }

    private static AgentSnapshot create(List<TrackerStatus> trackers, World world) {
        return new AgentSnapshot(
                "cube01",
                "1.2.3",
                new AgentSnapshot.Configuration(
                        "holdfast.conf", /* warnings= */ List.of(), /* reloadError= */ Optional.empty()),
                List.of(new AgentSnapshot.Instance(
                        masterInstance(),
                        List.of(new TrackerEffect(
                                FAILED_SCRIPT, /* weight= */ -10, /* points= */ -10, /* fault= */ false)))),
                new EngineStatus(
                        List.of(new GroupStatus("G1", List.of("VI_1"), VrrpState.MASTER, Instant.EPOCH)),
                        Optional.empty()),
                Map.of("eth1", Map.of(RejectReason.UNKNOWN_VRID, 6L)),
                trackers,
                new HookCounters.Totals(
                        /* succeeded= */ Map.of("VI_1", 2L, "group G1", 4L),
                        /* failed= */ Map.of("VI_1", 1L),
                        /* dropped= */ Map.of("VI_1", 9L),
                        /* failing= */ List.of()),
                Optional.of(healing(world)),
                peers(),
                AlertStatus.OFF,
                /* settings= */ List.of(),
                new PlannedWork(/* inMaintenance= */ false, /* members= */ List.of(), /* absent= */ Set.of()),
                new AgentSnapshot.ProcessCounters(
                        /* reloads= */ 1,
                        /* reloadsRefused= */ 2,
                        /* logLinesDropped= */ 3,
                        /* httpOpen= */ true,
                        Map.of(HttpRefusal.SLOW_READER.label(), 6L),
                        /* failingTasks= */ List.of()),
                /* serviceRouters= */ List.of());
    }

    private static InstanceStatus masterInstance() {
        return new InstanceStatus(
                Fixtures.spec("VI_1", 51, 100),
                VrrpState.MASTER,
                Instant.EPOCH,
                TransitionReason.MASTER_DOWN,
                /* effectivePriority= */ 90,
                /* masterAddress= */ Optional.empty(),
                /* masterPriority= */ 90,
                Fixtures.spec("VI_1", 51, 100).addresses(),
                /* faults= */ List.of(),
                /* advertisementsSent= */ 12,
                /* advertisementsReceived= */ 34,
                /* resignationsSent= */ 1,
                /* resignationsReceived= */ 2,
                Map.of(RejectReason.AUTH_DATA, 5L),
                /* rejectedSenders= */ List.of(),
                List.of(new VipConflict(IpAddress.parse("10.0.0.70"), "02:00:00:00:00:07", Instant.EPOCH)),
                /* conflictsFound= */ 2,
                /* clock= */ Optional.empty(),
                /* rival= */ Optional.empty(),
                /* lastSigner= */ Optional.empty(),
                Map.of(VrrpState.MASTER, 4L));
    }

    private static PeersStatus peers() {
        return new PeersStatus(
                /* enabled= */ true,
                /* detail= */ "",
                /* configured= */ 3,
                List.of(Reports.connectedPeer("b", "10.0.0.2:9652"), PeersStatus.Peer.neverContacted("c")),
                Map.of("report", Map.of("success", 7L)),
                Map.of(PeerRefusal.WRONG_TOKEN.label(), 8L),
                /* duplicateNames= */ Map.of(),
                /* awaitsSigning= */ false);
    }

    private static HealerStatus healing(World world) {
        return new HealerStatus(
                Round.evaluate(world, Gate.ALL)
                        .withPlans(Map.of(Rules.FORCE, new Plan.Refuse(Reason.DOCKER_UNAVAILABLE))),
                Map.of(new Journal.Outcome(Action.FORCE, Result.SUCCESS), 1L),
                Map.of(Reason.DOCKER_UNAVAILABLE, 3L, Reason.BETTER_CANDIDATE, 2L));
    }
}
