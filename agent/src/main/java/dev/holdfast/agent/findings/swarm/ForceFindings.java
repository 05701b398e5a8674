package dev.holdfast.agent.findings.swarm;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.swarm.core.cluster.DaemonInfo;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.HealBlockers;
import dev.holdfast.swarm.core.force.ManualRepair;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.core.world.queries.StorageStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Produces the {@link Finding}s about forced recoveries: conditions that would prevent this host from recovering a lost
 * quorum, a new cluster that was forced without Holdfast, and a restart of Docker that is still due afterward.
 */
public final class ForceFindings {
    /** The result of {@link #checkDockerWouldStart}, without its causes. */
    public static final Finding DOCKER_WOULD_NOT_START =
            Finding.of(FindingCode.RECOVERY_BLOCKED, Reason.DOCKER_WOULD_NOT_START.label());

    /** How long a forced recovery by an operator or a script is reported. */
    private static final Duration MANUAL_FORCE_REPORT_PERIOD = Duration.ofDays(1);

    private ForceFindings() {}

    public static List<Finding> of(World world, String host) {
        List<Finding> findings = new ArrayList<>();
        ManualRepair.find(world)
                .map(repair -> brokenNodeFinding(repair, host, world))
                .ifPresent(findings::add);
        findings.addAll(checkBlockers(world));
        // A recovery that is waiting for the restart reports the same errors.
        if (Recovery.of(world).isEmpty()) {
            world.successfulResult(new Query.InspectDaemon())
                    .flatMap(ForceFindings::checkDockerWouldStart)
                    .ifPresent(findings::add);
        }
        checkDiskSpace(world).ifPresent(findings::add);
        checkManualForce(world).ifPresent(findings::add);
        return findings;
    }

    /** Reports a Swarm node that only the operator can repair, with the cause and the steps . */
    private static Finding brokenNodeFinding(ManualRepair repair, String host, World world) {
        // If a manager still has a leader after its address has changed, it must be the only manager, so all other
        // nodes have lost contact with the Swarm.
        boolean concernsAllNodes = repair.reason() == Reason.ADDRESS_CHANGED && world.hasLeader();
        return Finding.of(FindingCode.SWARM_NODE_UNHEALTHY, concernsAllNodes ? Finding.SWARM : host)
                .with(Finding.REASON, repair.reason().label())
                .with("explanation", repair.text())
                .with(Finding.COMMANDS, repair.steps());
    }

    /** Warns in advance of the conditions that would keep this host from forcing a new cluster. */
    private static List<Finding> checkBlockers(World world) {
        List<Finding> findings = new ArrayList<>();
        // A single manager has no quorum to lose, but its other repairs still need a writable journal.
        boolean mayHaveToRecover = (world.hasLeader() || world.docker().is(SwarmState.NO_LEADER))
                && world.managers().size() > 1;
        for (Plan blocker : HealBlockers.findForRunningManager(world)) {
            boolean blocksAllRepairs = blocker.reason() == Reason.STATE_NOT_SAVED
                    && world.persistentState().everInSwarm();
            if (mayHaveToRecover || blocksAllRepairs) {
                findings.add(Finding.of(FindingCode.RECOVERY_BLOCKED, blocker.reasonLabel())
                        .with(Finding.REASON, blocker.reason().label())
                        .with("explanation", blocker.explanation()));
            }
        }
        if (mayHaveToRecover) {
            checkSwarmFiles(world).ifPresent(findings::add);
        }
        return findings;
    }

    /** Warns of a configuration with which Docker would not start again. */
    public static Optional<Finding> checkDockerWouldStart(DaemonInfo daemon) {
        return Optional.of(daemon.startErrors())
                .filter(errors -> !errors.isEmpty())
                .map(errors -> DOCKER_WOULD_NOT_START.with("startErrors", errors));
    }

    /** Warns that a forced recovery would go ahead without the checks that depend on Docker's files. */
    private static Optional<Finding> checkSwarmFiles(World world) {
        Timed<DockerState.PollResult> poll = world.docker().lastPoll().orElseThrow();
        return world.queryResults()
                .get(new Query.GetLocalFacts())
                // Earlier facts may date from before this node became a manager, when it had no Raft log.
                .filter(facts -> !facts.requestedAt().isBefore(poll.unchangedSince()))
                .filter(facts -> facts.value().lastIndex().isEmpty()
                        || facts.value().keyEncrypted().isEmpty())
                .flatMap(_ -> poll.value().dataFolder())
                .map(dataRoot -> dataRoot + "/swarm")
                .map(directory -> Finding.of(FindingCode.RECOVERY_BLOCKED, "swarm-files-unreadable")
                        .with("unreadableDirectory", directory));
    }

    /**
     * Warns if the disk is full, so that the journal (the agent's log of its own actions) is using up the space that it
     * has reserved.
     */
    private static Optional<Finding> checkDiskSpace(World world) {
        return world.result(new Query.CheckStorage())
                .filter(disk -> disk.state() == StorageStatus.State.ON_RESERVE)
                .map(disk -> Finding.of(FindingCode.RECOVERY_BLOCKED, Reason.STATE_NOT_SAVED.label())
                        .with("diskFull", true)
                        .with("explanation", disk.detail()));
    }

    private static Optional<Finding> checkManualForce(World world) {
        Instant cutoff = world.now().wall().minus(MANUAL_FORCE_REPORT_PERIOD);
        return world.persistentState()
                .foreignForce()
                .filter(force -> cutoff.isBefore(force.noticedAt()))
                .map(force -> Finding.of(FindingCode.FORCED_EXTERNALLY, force.host())
                        .with("detectedAt", force.noticedAt().toString()));
    }

    /**
     * Reports that Docker has not been restarted since a forced recovery on this host. Until a restart, Docker keeps
     * the {@code --force-new-cluster} flag, and applies it again if its manager fails
     * ({@code nodeRunner.handleNodeExit} in Moby). The flag is not visible in Docker's API. However, a forced recovery
     * also leaves the ingress load balancer <em>stale</em>, that is, unknown to the other nodes. That too lasts until
     * the restart, so it serves as the indicator.
     */
    static List<Finding> restartPending(World world, String host) {
        boolean hasStaleLoadBalancer =
                !world.persistentState().loadBalancerGossip().staleEndpointIds().isEmpty();
        // While Holdfast's own recovery is under way, that recovery is responsible for the restart.
        if (!hasStaleLoadBalancer || Recovery.of(world).isPresent()) {
            return List.of();
        }
        // Any restart of the gossip makes a load balancer stale, so check that this host has really forced a cluster.
        boolean wasForcedByAgent = world.history().lastExecuted(Action.FORCE).isPresent();
        if (!wasForcedByAgent && !wasForcedManually(world)) {
            return List.of();
        }
        return List.of(Finding.of(FindingCode.RESTART_PENDING, host));
    }

    private static boolean wasForcedManually(World world) {
        Optional<String> forcedHost = world.persistentState().foreignForce().map(ForeignForce::host);
        return forcedHost.isPresent() && forcedHost.equals(world.ownManager().map(Manager::name));
    }
}
