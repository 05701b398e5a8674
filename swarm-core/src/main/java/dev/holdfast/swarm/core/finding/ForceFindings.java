package dev.holdfast.swarm.core.finding;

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
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.StorageStatus;
import dev.holdfast.swarm.core.world.World;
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
    /** How long a forced recovery by an operator or a script is reported. */
    private static final Duration MANUAL_FORCE_REPORT_PERIOD = Duration.ofDays(1);

    private ForceFindings() {}

    public static List<Finding> of(World world, String host) {
        List<Finding> findings = new ArrayList<>();
        ManualRepair.find(world)
                .map(diagnosis -> brokenNodeFinding(diagnosis, host, world))
                .ifPresent(findings::add);
        findings.addAll(checkBlockers(world, host));
        checkDiskSpace(world, host).ifPresent(findings::add);
        checkManualForce(world).ifPresent(findings::add);
        return findings;
    }

    /** Reports a Swarm node that only the operator can repair, with the cause and the steps from the diagnosis. */
    private static Finding brokenNodeFinding(ManualRepair diagnosis, String host, World world) {
        // If a manager still has a leader after its address has changed, it must be the only manager, so all other
        // nodes have lost contact with the Swarm.
        boolean concernsAllNodes = diagnosis.reason() == Reason.ADDRESS_CHANGED && world.hasLeader();
        return new Finding(
                FindingCode.SWARM_NODE_UNHEALTHY,
                concernsAllNodes ? Finding.SWARM : host,
                "The Swarm node on " + host + " needs a manual repair",
                "Cause: " + diagnosis.text() + " [" + diagnosis.reason().label() + "].",
                diagnosis.steps());
    }

    /** Warns in advance of the conditions that would keep this host from forcing a new cluster. */
    private static List<Finding> checkBlockers(World world, String host) {
        List<Finding> findings = new ArrayList<>();
        // A single manager has no quorum to lose, but its other repairs still need a writable journal.
        boolean mayHaveToRecover = (world.hasLeader() || world.docker().is(SwarmState.NO_LEADER))
                && world.managers().size() > 1;
        for (Plan blocker : HealBlockers.findForRunningManager(world)) {
            boolean blocksAllRepairs = blocker.reason() == Reason.STATE_NOT_SAVED
                    && world.persistentState().everInSwarm();
            if (mayHaveToRecover || blocksAllRepairs) {
                findings.add(new Finding(
                        FindingCode.RECOVERY_BLOCKED,
                        blocker.reasonLabel(),
                        host + " would be unable to recover a lost quorum",
                        "Cause: " + blocker.explanation() + ".",
                        Advice.remedy(blocker.reason()).stream().toList()));
            }
        }
        if (mayHaveToRecover) {
            checkSwarmFiles(world, host).ifPresent(findings::add);
        }
        return findings;
    }

    /** Warns that a forced recovery would go ahead without the checks that depend on Docker's files. */
    private static Optional<Finding> checkSwarmFiles(World world, String host) {
        Timed<DockerState.PollResult> poll = world.docker().lastPoll().orElseThrow();
        return world.queryResults()
                .get(new Query.GetLocalFacts())
                // Earlier facts may date from before this node became a manager, when it had no Raft log.
                .filter(facts -> !facts.requestedAt().isBefore(poll.unchangedSince()))
                .filter(facts -> facts.value().lastIndex().isEmpty()
                        || facts.value().keyEncrypted().isEmpty())
                .flatMap(_ -> poll.value().dataFolder())
                .map(dataRoot -> dataRoot + "/swarm")
                .map(directory -> new Finding(
                        FindingCode.RECOVERY_BLOCKED,
                        "swarm-files-unreadable",
                        "Holdfast on " + host + " cannot read the Swarm's state in " + directory,
                        "A recovery would still go ahead, but could not tell whether that state is outdated or locked.",
                        "Give the agent read access to the directory. For a container, add -v " + directory + ":"
                                + directory + ":ro"));
    }

    /**
     * Warns if the disk is full, so that the journal (the agent's log of its own actions) is using up the space that it
     * has reserved.
     */
    private static Optional<Finding> checkDiskSpace(World world, String host) {
        return world.result(new Query.CheckStorage())
                .filter(disk -> disk.state() == StorageStatus.State.ON_RESERVE)
                .map(disk -> new Finding(
                        FindingCode.RECOVERY_BLOCKED,
                        Reason.STATE_NOT_SAVED.label(),
                        "The disk on " + host + " is full",
                        disk.detail()
                                + ". Holdfast can make repairs only until the space reserved for its journal is used up.",
                        List.of("Free some disk space on " + host
                                + ", on the file system that holds Holdfast's state directory.")));
    }

    private static Optional<Finding> checkManualForce(World world) {
        Instant cutoff = world.now().wall().minus(MANUAL_FORCE_REPORT_PERIOD);
        return world.persistentState()
                .foreignForce()
                .filter(force -> cutoff.isBefore(force.noticedAt()))
                .map(
                        force -> new Finding(
                                FindingCode.FORCED_EXTERNALLY,
                                force.host(),
                                "A new cluster was forced on " + force.host() + " without Holdfast",
                                "Someone ran docker swarm init --force-new-cluster (detected at " + force.noticedAt()
                                        + "), which can discard recent changes and start stateful services without their data.",
                                List.of(
                                        "sudo docker service ls   # check that your services and latest changes are still there",
                                        "If a script ran the command, remove it from the script. To recover a quorum manually, use sudo holdfast heal now instead.")));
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
        return List.of(new Finding(
                FindingCode.RESTART_PENDING,
                host,
                "Docker on " + host + " needs a restart once the other managers are back",
                "This is not urgent, but until Docker restarts, a disk error could make it force a new cluster again.",
                List.of(
                        "sudo holdfast doctor   # on " + host + "; continue only if Docker would start again",
                        "sudo holdfast handover   # on " + host + ", if it owns the VIP",
                        "sudo systemctl restart docker   # stops all containers on " + host
                                + ", so pin stateful services first",
                        "sudo holdfast reload   # allows " + host + " to take the VIP back",
                        "sudo docker service ls   # check that the services are running again")));
    }

    private static boolean wasForcedManually(World world) {
        Optional<String> forcedHost = world.persistentState().foreignForce().map(ForeignForce::host);
        return forcedHost.isPresent() && forcedHost.equals(world.ownManager().map(Manager::name));
    }
}
