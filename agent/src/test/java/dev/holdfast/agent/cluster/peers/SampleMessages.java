package dev.holdfast.agent.cluster.peers;

import dev.holdfast.swarm.core.cluster.AddressClash;
import dev.holdfast.swarm.core.cluster.Claimant;
import dev.holdfast.swarm.core.cluster.DataLocation;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.LocalVolume;
import dev.holdfast.swarm.core.cluster.OverlayOutcome;
import dev.holdfast.swarm.core.cluster.PortOutcome;
import dev.holdfast.swarm.core.cluster.RecoveryLosses;
import dev.holdfast.swarm.core.cluster.SharedVolume;
import dev.holdfast.swarm.core.cluster.SwarmInventory;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AllowedAddress;
import dev.holdfast.swarm.core.peer.ClusterSetting;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.HypotheticalLoss;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerReply.NodeStatus;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.SettingKey;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.reason.Reason;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * One sample of each message that agents exchange, for the codec and compatibility tests. The values are arbitrary,
 * but every optional component is present and every collection has one element. So each field appears in the JSON, in
 * a deterministic order.
 */
final class SampleMessages {
    private static final String HOST_ADDRESS = "10.0.0.1";
    private static final String VIRTUAL_ADDRESS = "10.0.0.100";
    private static final long EPOCH_SECOND = 1_700_000_000;
    private static final Endpoint MANAGER = new Endpoint("fd00::1", 2377);

    /** The codec treats embedded documents as opaque. The status and history tests freeze their content. */
    private static final PeerReply.Document DOCUMENT = new PeerReply.Document("{\"key\":1}");

    private SampleMessages() {}

    static List<PeerRequest> requests() {
        var loss = new HypotheticalLoss(
                /* nodes= */ Set.of("node-2"),
                /* agents= */ Set.of("cube02"),
                /* witnesses= */ Set.of("gateway"),
                /* cutOff= */ Set.of("cube03"),
                /* masters= */ Set.of("cube01"));
        var order = new PeerRequest.Maintain("cube02", /* on= */ true, /* force= */ true, /* nonce= */ 42, "proof");
        return List.of(
                new PeerRequest.Report(report()),
                new PeerRequest.Leaving(),
                new PeerRequest.HandedOver(),
                new PeerRequest.BackInService(),
                new PeerRequest.Status(/* brief= */ true, /* services= */ true),
                new PeerRequest.Probe(HOST_ADDRESS, "10.0.0.2", /* token= */ 42, /* round= */ 1, List.of("packet-id")),
                new PeerRequest.Reach(MANAGER),
                new PeerRequest.Standing("node-1"),
                new PeerRequest.Readmit("node-1", "proof"),
                new PeerRequest.Attest(42, "proof"),
                new PeerRequest.Inventory(),
                new PeerRequest.Heal(),
                new PeerRequest.TasksEnd(List.of("task-id")),
                new PeerRequest.Notes(DOCUMENT),
                new PeerRequest.Members(memberList(), Set.of("token-id")),
                new PeerRequest.Settings(),
                new PeerRequest.Join("cube01", memberDetails()),
                new PeerRequest.WhatIf(loss, /* master= */ true, Optional.of("cube01")),
                new PeerRequest.StepForward(List.of("VI_1")),
                new PeerRequest.HandOver("VI_1"),
                order,
                new PeerRequest.Confirm(order),
                new PeerRequest.Images(Set.of("shop:latest")));
    }

    /** Returns all replies except {@link PeerReply.NoAnswer}, which is never sent. */
    static List<PeerReply> replies() {
        var packet = new PeerReply.Probed.Packet("packet-id", /* arrived= */ true, /* error= */ 1);
        var service = new SwarmInventory.Item("service", "service-id", "web", "fingerprint");
        return List.of(
                new PeerReply.Report(report()),
                new PeerReply.Status(DOCUMENT, EPOCH_SECOND),
                new PeerReply.Notes(DOCUMENT),
                new PeerReply.Probed(List.of(packet)),
                new PeerReply.Reached(true),
                new PeerReply.Standing(
                        Optional.of("cluster-id"), new NodeStatus(NodeStatus.Kind.WORKER, /* demoted= */ true)),
                new PeerReply.Admitted(/* asManager= */ true, List.of(MANAGER), "proof"),
                new PeerReply.Attested(new PeerReply.Document("{}"), "proof"),
                new PeerReply.Inventory(Optional.of("cluster-id"), new SwarmInventory(List.of(service))),
                new PeerReply.Done("detail"),
                new PeerReply.Refused("not-a-manager", "detail"),
                new PeerReply.Members(memberList(), Set.of("token-id")),
                new PeerReply.Settings(List.of("holdfast.swarm.enabled = true"), memberList(), List.of("cube01")),
                new PeerReply.Forecast(
                        PeerReply.Forecast.Verdict.FORCE,
                        Reason.QUORUM_LOST,
                        "explanation",
                        /* afterSeconds= */ 30,
                        /* delay= */ Optional.of(Reason.AUTOLOCK),
                        /* delegate= */ Optional.of("cube02"),
                        Optional.of("it would start locked"),
                        Optional.of(new RecoveryLosses(List.of("anon"), Optional.of(List.of("scratch"))))),
                new PeerReply.Maintained(/* saved= */ true),
                new PeerReply.Images(Set.of("shop:latest")));
    }

    static Heartbeat report() {
        var swarm = new Heartbeat.SwarmStatus(
                Optional.of(SwarmState.NO_LEADER),
                /* stateMillis= */ 45_000,
                Optional.of("node-1"),
                Optional.of(HOST_ADDRESS),
                Optional.of("cluster-id"),
                /* leaderId= */ Optional.of("node-2"),
                new StateVersion(/* epoch= */ 2, /* index= */ 34_567),
                /* lastLogIndex= */ Optional.of(34_570L));
        var containers = new Heartbeat.Containers(
                Optional.of(Set.of("service-id")),
                Optional.of(Map.of("service-id", DataLocation.SHARED)),
                Set.of(new SharedVolume("service-id", "0123456789ab", SharedVolume.State.OVERLAPPING)),
                Set.of("task-id"),
                /* standaloneData= */ Optional.of(Set.of("data-key")),
                Optional.of(Set.of(new LocalVolume("service-id", "1f2e", EPOCH_SECOND, /* createdForTask= */ true))),
                /* addressClashes= */ Optional.of(Set.of(new AddressClash("task-id", Optional.of("shop_db")))));
        return new Heartbeat("cube01", /* master= */ true, swarm, containers, healing(), addressReport());
    }

    private static Heartbeat.Healing healing() {

        return new Heartbeat.Healing(
                RecoveryPolicy.MANUAL,
                Optional.of(Action.FORCE),
                Optional.of(Reason.AUTOLOCK),
                Optional.of(new ForeignForce("cube02", EPOCH_SECOND)),
                new ForceReport(
                        /* secondsSinceForce= */ Optional.of(60),
                        /* recovering= */ true,
                        Optional.of(Quarantine.Phase.ACTIVE)),
                Set.of("node-2"),
                /* needsRestart= */ true,
                /* activatedWorkers= */ Optional.of(Set.of("node-4")));
    }

    private static AddressReport addressReport() {
        List<Integer> ports = List.of(80);
        var router = new AddressReport.Router(
                VIRTUAL_ADDRESS,
                AddressReport.Kind.SERVICE,
                AddressReport.ElectionRole.HOLDER,
                Optional.of(HOST_ADDRESS));
        var claim = new AddressReport.Claim(VIRTUAL_ADDRESS, "web", Claimant.State.UNHEALTHY, ports, ports);
        var probe =
                new AddressReport.PortProbeResult("10.0.0.2", Map.of(80, PortOutcome.OPEN, 443, PortOutcome.REFUSED));
        return new AddressReport(
                List.of(router),
                List.of(claim),
                new AddressReport.WebPorts(List.of(80), List.of(443)),
                Optional.of(new AddressReport.ClientPaths(ports, ports, Optional.of(4789))),
                List.of(new AddressReport.UpdatingPort("cube02", 80)),
                List.of(probe),
                Map.of("cube02", OverlayOutcome.LOST),
                Optional.of(Set.of(HOST_ADDRESS)));
    }

    static MemberList memberList() {
        var member = new Member(
                "cube01",
                /* generation= */ 3,
                /* revision= */ 2,
                memberDetails(),
                /* maintenance= */ true,
                Optional.of(new Member.Absence(/* justJoined= */ true, /* sinceEpochMillis= */ 7)));
        var address = new AllowedAddress(VIRTUAL_ADDRESS, /* routerId= */ 100, /* generation= */ 1);
        var setting = new ClusterSetting(
                SettingKey.POLICY, "guarded", /* generation= */ 5, /* setBy= */ "cube01", Optional.of("proof"));
        return new MemberList(List.of(member), MemberList.Signing.REQUIRED, List.of(address), List.of(setting));
    }

    private static Member.Details memberDetails() {
        return new Member.Details(
                List.of(HOST_ADDRESS),
                /* port= */ 9652,
                /* unicastIds= */ List.of(51),
                /* priority= */ 100,
                /* signs= */ true);
    }
}
