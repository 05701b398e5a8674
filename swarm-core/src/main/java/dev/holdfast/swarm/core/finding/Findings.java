package dev.holdfast.swarm.core.finding;

import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Collects all {@link Finding}s about Docker and the Swarm from one reconciliation round, for the agent's
 * status. A check that throws becomes a finding itself and does not hide the results of the other checks.
 */
public final class Findings {
    /** How long a rule must refuse a repair before that is reported. Most refusals end with an election or restart. */
    private static final Duration REFUSAL_GRACE_PERIOD = Duration.ofMinutes(1);

    private Findings() {}

    /** Returns the findings of the round. {@code host} is the name of the local host. */
    public static List<Finding> of(Round round, String host) {
        World world = round.world();
        List<Finding> findings = new ArrayList<>();
        List<Function<World, List<Finding>>> checks = List.of(
                _ -> DockerFindings.of(world, host),
                AddressFindings::of,
                _ -> ServiceFindings.of(world, host),
                DataFindings::of,
                _ -> ForceFindings.of(world, host),
                _ -> ForceFindings.restartPending(world, host),
                PartitionFindings::of);
        for (var check : checks) {
            try {
                findings.addAll(check.apply(world));
            } catch (RuntimeException e) {
                findings.add(Finding.of(
                        FindingCode.CHECK_FAILED,
                        host,
                        "An internal error keeps Holdfast from checking for some problems on " + host,
                        "Reason: " + Plan.internalError(e).explanation() + "."));
            }
        }
        findings.replaceAll(finding -> withPossibleCauses(finding, world));
        Optional<Finding> stoppedRecovery = round.recovery().flatMap(recovery -> checkRecovery(recovery, world, host));
        stoppedRecovery.ifPresent(findings::add);
        round.plans().forEach((rule, plan) -> {
            // The finding about a recovery that has come to a halt already explains why its rule refuses.
            if (rule != Rules.RECOVER || stoppedRecovery.isEmpty()) {
                checkRefusal(rule, plan, world, host)
                        .ifPresent(finding -> findings.add(finding.failingOn(List.of(host))));
            }
        });

        if (stoppedRecovery.isEmpty() && Recovery.isHealing(world)) {

            findings.add(new Finding(
                    FindingCode.RECOVERY_IN_PROGRESS,
                    Finding.SWARM,
                    host + " is recovering the Swarm",
                    "The recovery restarts Docker and the containers on " + host + ".",
                    List.of()));
        }
        return findings;
    }

    /** Reports a forced recovery that has failed, or that cannot continue without the operator. */
    private static Optional<Finding> checkRecovery(RecoveryProgress recovery, World world, String host) {
        if (recovery.state() == RecoveryProgress.State.FAILED) {
            return recovery.detail()
                    .map(error -> new Finding(
                            FindingCode.RECOVERY_FAILED,
                            host,
                            "Quorum recovery failed on " + host,
                            "The Swarm still has no leader, because the attempt to force a new cluster failed: " + error
                                    + ".",
                            Advice.remedyOn(FindingCode.RECOVERY_FAILED, host)));
        }
        return recovery.detail()
                .filter(_ -> recovery.isIncomplete())
                .map(obstacle -> incompleteRecovery(obstacle, world, host));
    }

    private static Finding incompleteRecovery(String obstacle, World world, String host) {
        String impact = "Overlay networks may not work until Docker is restarted.";
        String remedy =
                "Remove the cause so that Holdfast can continue, or run sudo systemctl restart docker on " + host + ".";
        if (world.docker().is(SwarmState.DOCKER_DOWN)) {
            impact = "Docker is down, so " + host + " cannot run any containers.";
            remedy = "On " + host
                    + ", correct the error that sudo journalctl -u docker shows, and run sudo systemctl start docker. Holdfast then continues the recovery.";
        } else if (Recovery.checkDockerWouldStart(world).isPresent()) {
            remedy = Advice.forBlockedRepair(Reason.DOCKER_WOULD_NOT_START);
        }
        return new Finding(
                FindingCode.RECOVERY_INCOMPLETE,
                host,
                "Quorum recovery on " + host + " needs manual intervention",
                "Holdfast forced a new cluster, but cannot complete the recovery: " + obstacle + ". " + impact,
                remedy);
    }

    /** Adds the managers or services whose failure would explain the finding, for use by {@link RootCauses}. */
    private static Finding withPossibleCauses(Finding finding, World world) {
        return switch (finding.code()) {
            case NO_FAULT_TOLERANCE ->
                finding.failingOn(world.nodes().stream()
                        .filter(node -> node.isManagerByRole() && (!node.isHealthy() || node.isOutsideRaft()))
                        .map(SwarmNode::name)
                        .toList());
            case PORTS_UNREACHABLE -> {
                List<Integer> ports = world.addressTracking().assessments().values().stream()
                        .flatMap(assessment -> assessment.portStatus().missingPorts().stream())
                        .toList();
                yield finding.failingOn(world.workload().stream()
                        .flatMap(workload -> workload.services().stream())
                        .filter(service -> service.ports().stream().anyMatch(port -> ports.contains(port.port())))
                        .map(SwarmService::name)
                        .toList());
            }
            default -> finding;
        };
    }

    /** Reports a rule that keeps refusing its repair. */
    private static Optional<Finding> checkRefusal(Rules rule, Plan plan, World world, String host) {
        // A refused forced recovery is already explained in the finding about the missing leader.
        if (rule == Rules.FORCE || !(plan instanceof Plan.Refuse)) {
            return Optional.empty();
        }
        Timestamp refusedSince = world.transientState().refusals().get(plan.reason());
        if (refusedSince == null || refusedSince.isYoungerThan(REFUSAL_GRACE_PERIOD, world.now())) {
            return Optional.empty();
        }
        return Optional.of(new Finding(
                FindingCode.REPAIR_BLOCKED,
                rule.label(),
                "Holdfast cannot complete a repair on " + host,
                "Reason: " + plan.explanation() + ".",
                remedy(plan.reason(), world)));
    }

    /** Returns the steps for a manual rejoin if this host lacks a valid join token, and generic advice otherwise. */
    private static List<String> remedy(Reason reason, World world) {
        if (reason != Reason.JOIN_TOKEN_ROTATED && reason != Reason.JOIN_TOKEN_MISSING) {
            return List.of(Advice.forBlockedRepair(reason));
        }
        String nodeId =
                world.persistentState().nodeRoles().ownNode().map(OwnNode::id).orElse("NODE");
        return List.of(
                "sudo docker node ls   # on another manager; continue only if it shows a Leader, and this host is not Reachable",
                "sudo docker node demote " + nodeId + "   # on that manager, if it is listed as Unreachable",
                "sudo docker swarm join-token manager   # on that manager; use worker if you demoted this host on purpose",
                "sudo docker swarm leave --force   # on this host; stops its tasks",
                "sudo docker swarm join --token TOKEN MANAGER:2377   # on this host, as printed");
    }
}
