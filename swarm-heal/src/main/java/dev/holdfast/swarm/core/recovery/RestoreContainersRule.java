package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.nodes.NodeTimers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Returns the standalone containers (those outside any service) to the state that they had before this agent restarted
 * Docker.
 *
 * <p>A restart can change them in both directions. The daemon tries only once to start a container, often before its
 * overlay network exists ({@code restartSwarmContainers} in Moby). It also starts a stopped container with the restart
 * policy {@code always}, which may take the port or the volume of the service that has replaced it.
 *
 * <p>After a power outage, that single attempt also fails if the Swarm has no leader yet, and it always fails on a
 * paused or drained node. This rule then starts the container once there is a leader and the node is active.
 */
public final class RestoreContainersRule implements Rule {

    @Override
    public Plan decide(World world) {
        Map<String, StandaloneContainer> before = Recovery.containersBeforeRestart(world);
        List<Plan.Act> actions = new ArrayList<>();
        for (StandaloneContainer current :
                world.successfulResult(new Query.ListStandaloneContainers()).orElse(List.of())) {
            // "previous" is null unless this agent has recently restarted Docker and has yet to restore the container.
            // Without it, a start is retried only if it failed because the network was unavailable.
            StandaloneContainer previous = before.get(current.id());
            if (previous == null && current.awaitsNetwork() && shouldRetryFailedStarts(world)) {
                planStart(current, Reason.STARTED_TOO_EARLY, RequiredPolicy.AT_LEAST_MANUAL, world)
                        .ifPresent(actions::addLast);
            }
            if (previous == null || previous.shouldRun() == current.running()) {
                continue;
            }
            if (current.running()) {
                // Stops come first, because the container may occupy a service's port or volume.
                actions.addFirst(new Plan.Act(
                        new Operation.StopContainer(current.id()),
                        Reason.CHANGED_BY_RESTART,
                        RequiredPolicy.ANY,
                        current.name()));
            } else if (current.startedAt().equals(previous.startedAt())) {
                // An unchanged start time shows that the container has not run since the restart; otherwise it was
                // stopped on purpose or has exited.
                planStart(current, Reason.CHANGED_BY_RESTART, RequiredPolicy.ANY, world)
                        .ifPresent(actions::addLast);
            }
        }
        return Rule.firstWithinLimit(actions, world);
    }

    /** Returns the next step toward starting the container, or empty if that step has to wait. */
    private static Optional<Plan.Act> planStart(
            StandaloneContainer container, Reason reason, RequiredPolicy policy, World world) {
        if (container.attachTimedOut()) {
            boolean isPaused = world.self()
                    .filter(self -> !self.acceptsTasks() && !self.isDrained())
                    .isPresent();
            if (isPaused && !world.containers().isEmpty()) {
                // The tasks on a paused node keep the network up, so the step would end in another timeout.
                return Optional.empty();
            }
            // This step is quick, and works best before the node is activated and its tasks bring up the network. It
            // has its own reason, because a successful step for CHANGED_BY_RESTART marks the container as restored.
            return Optional.of(new Plan.Act(
                    new Operation.ClearAttachment(container.id()), Reason.STARTED_TOO_EARLY, policy, container.name()));
        }
        boolean cannotAttach = container.awaitsNetwork()
                && world.self().filter(self -> !self.acceptsTasks()).isPresent();
        if (cannotAttach || Recovery.isInProgress(world)) {
            // A start can block most other repairs for 20 s, so it waits until the node is active and has recovered.
            return Optional.empty();
        }
        return Optional.of(
                new Plan.Act(new Operation.StartContainer(container.id()), reason, policy, container.name()));
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        boolean restores = !Recovery.containersBeforeRestart(world).isEmpty();
        Duration interval = restores ? Timing.POLL_NORMAL : Timing.POLL_IDLE;
        PollRequest request = new PollRequest(new Query.ListStandaloneContainers(), interval);
        return restores || shouldRetryFailedStarts(world) ? List.of(request) : List.of();
    }

    /** Returns the IDs of the workers that were activated most recently, for this manager's heartbeat. */
    public static Set<String> activatedWorkers(World world) {
        NodeTimers timers = world.transientState().nodeTimers();
        return world.nodes().stream()
                .filter(node -> !node.isManagerByRole() && wasJustActivated(node, world))
                .filter(timers::sawAvailabilityChange)
                .sorted(Comparator.comparing(node -> world.now().since(timers.unchangedSince(node))))
                .limit(Heartbeat.Healing.MAX_ACTIVATED_WORKERS)
                .map(SwarmNode::id)
                .collect(Collectors.toSet());
    }

    /** Returns whether this node has recently found a leader or been activated. */
    private static boolean shouldRetryFailedStarts(World world) {
        return hasJustFoundLeader(world)
                || world.self().filter(self -> wasJustActivated(self, world)).isPresent()
                || isReportedAsActivated(world);
    }

    private static boolean wasJustActivated(SwarmNode node, World world) {
        Timestamp since = world.transientState().nodeTimers().unchangedSince(node);
        return node.acceptsTasks() && since.isYoungerThan(Timing.SIDE_EFFECTS, world.now());
    }

    private static boolean isReportedAsActivated(World world) {
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .flatMap(report -> report.healing().activatedWorkers().stream())
                .anyMatch(workers -> world.nodeId().filter(workers::contains).isPresent());
    }

    /**
     * Returns whether this node has recently found a leader. That includes a worker, because Docker reports a starting
     * node as a worker only after it has reached a leader.
     */
    private static boolean hasJustFoundLeader(World world) {
        return (world.hasLeader() || world.docker().is(SwarmState.WORKER))
                && !world.docker().lastPoll().orElseThrow().wasUnchangedFor(Timing.SIDE_EFFECTS);
    }
}
