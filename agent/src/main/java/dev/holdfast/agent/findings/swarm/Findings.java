package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.OwnNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.core.rejoin.LostAddresses;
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
                _ -> LostAddresses.find(world).stream()
                        .map(Findings::lostAddress)
                        .toList(),
                QuarantineFindings::of,
                QuarantineFindings::duplicateAddresses);
        for (var check : checks) {
            try {
                findings.addAll(check.apply(world));
            } catch (RuntimeException e) {
                findings.add(Finding.of(FindingCode.CHECK_FAILED, host)
                        .with("error", Plan.internalError(e).explanation()));
            }
        }

        Optional<Finding> stoppedRecovery = round.recovery().flatMap(recovery -> checkRecovery(recovery, world, host));
        stoppedRecovery.ifPresent(findings::add);
        round.plans().forEach((rule, plan) -> {
            // The finding about a recovery that has come to a halt already explains why its rule refuses.
            if (rule != Rules.RECOVER || stoppedRecovery.isEmpty()) {
                checkRefusal(rule, plan, world, host).ifPresent(findings::add);
            }
        });

        if (stoppedRecovery.isEmpty() && Recovery.isHealing(world)) {

            findings.add(Finding.of(FindingCode.RECOVERY_IN_PROGRESS, Finding.SWARM));
        }
        return findings.stream().map(finding -> finding.asLocal(host)).toList();
    }

    /** Reports a forced recovery that has failed, or that cannot continue without the operator. */
    private static Optional<Finding> checkRecovery(RecoveryProgress recovery, World world, String host) {
        if (recovery.state() == RecoveryProgress.State.FAILED) {
            return recovery.detail()
                    .map(error -> Finding.of(FindingCode.RECOVERY_FAILED, host).with("error", error));
        }
        return recovery.detail()
                .filter(_ -> recovery.isIncomplete())
                .map(obstacle -> Finding.of(FindingCode.RECOVERY_INCOMPLETE, host)
                        .with("obstacle", obstacle)
                        .with("dockerDown", world.docker().is(SwarmState.DOCKER_DOWN))
                        .with(
                                "dockerWouldNotStart",
                                Recovery.checkDockerWouldStart(world).isPresent()));
    }

    private static Finding lostAddress(NetworkAttachment attachment) {
        List<String> options = new ArrayList<>();
        attachment.ipv4Address().ifPresent(address -> options.add("--ip " + address));
        attachment.ipv6Address().ifPresent(address -> options.add("--ip6 " + address));
        attachment.aliases().forEach(alias -> options.add("--alias " + alias));
        return Finding.of(FindingCode.REPAIR_BLOCKED, attachment.container() + "/" + attachment.network())
                .with("lostAddresses", attachment.fixedAddresses())
                .with("container", attachment.container())
                .with("network", attachment.network())
                .with("options", String.join(" ", options));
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
        return Optional.of(Finding.of(FindingCode.REPAIR_BLOCKED, rule.label())
                .with(Finding.REASON, plan.reason().label())
                .with("explanation", plan.explanation())
                .with(
                        "lacksJoinToken",
                        plan.reason() == Reason.JOIN_TOKEN_ROTATED || plan.reason() == Reason.JOIN_TOKEN_MISSING)
                .with("node", world.persistentState().nodeRoles().ownNode().map(OwnNode::id))
                .failingOn(List.of(host)));
    }
}
