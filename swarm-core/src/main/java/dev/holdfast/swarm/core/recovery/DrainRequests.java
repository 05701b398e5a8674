package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Serves the drain requests of nodes that were cut off from the overlay networks when this host ran a force. Such a
 * node is missing from the gossip by which Docker daemons share network state, and must restart Docker. {@link
 * RejoinGossipRule} is the requesting side.
 * <ol>
 * <li>The node's agent repeats its request until {@link #reply} returns {@link PeerReply.Done}.
 * <li>This host verifies that the node is missing from its own gossip too, and drains it ({@link #planDrain}).
 * <li>Once the node's tasks have ended, the reply is {@code Done}, and the node restarts Docker.
 * <li>When the node is back in the gossip, {@link ActivateNodeRule} ends the drain.
 * </ol>
 *
 * <p>Requests are served only as part of the {@link Recovery} from a recent force. At any time, a worker that has
 * dropped itself from the gossip can ask in its report, and is then held back like a node that returns.
 */
public final class DrainRequests {

    private DrainRequests() {}

    static List<PollRequest> pollRequests(World world) {
        boolean handlesRequest = agentsRequestingDrain(world).findAny().isPresent();
        return handlesRequest ? List.of(new PollRequest(new Query.ListGossipPeers(), Timing.POLL_NORMAL)) : List.of();
    }

    private static boolean wasDrainedOnRequest(SwarmNode node, World world) {
        return node.isDrainedByHoldfast()
                && Recovery.requestedDrains(node, world).findAny().isPresent();
    }

    private static Stream<String> agentsRequestingDrain(World world) {
        return world.responsibilities().peerRequests().stream()
                .map(Timed::value)
                .filter(received -> received.request() instanceof PeerRequest.Drain)
                .map(Observation.PeerRequested::agent);
    }

    /** Returns the agent's node if a restart would help it. An agent may ask only for the node at its own address. */
    private static Optional<SwarmNode> findCutOffNode(String agent, World world) {
        Workload workload = Recovery.of(world).flatMap(_ -> world.workload()).orElse(null);
        SwarmNode node = world.peers()
                .findByName(agent)
                .flatMap(host -> host.report().nodeId())
                .flatMap(world::node)
                .filter(own -> world.peers().isAt(agent, own.hostAddress()))
                .filter(own -> RejoinGossipRule.isMissingFromGossip(own.hostAddress(), world))
                .orElse(null);
        if (node == null || workload == null) {
            return Optional.empty();
        }
        // A restart is pointless if no service uses an overlay network, unless the drain itself has stopped the last
        // such task.
        boolean restartHelps = wasDrainedOnRequest(node, world) || workload.usesOverlay();
        return restartHelps ? Optional.of(node) : Optional.empty();
    }

    /** Returns one drain for all requesting nodes that still need it and can be drained safely. */
    static Plan planDrain(World world) {
        Stream<SwarmNode> dropped = world.nodes().stream()
                .filter(node -> !node.isManagerByRole() && node.isReady() && NodeReturn.needsRestart(node, world))
                .filter(_ -> world.workload().filter(Workload::usesOverlay).isPresent());
        List<SwarmNode> nodes = Stream.concat(
                        agentsRequestingDrain(world).flatMap(agent -> findCutOffNode(agent, world).stream()), dropped)
                .distinct()
                .filter(node ->
                        !node.isDrained() && findDrainBlocker(node, world).isEmpty())
                .toList();
        Set<String> tasks = nodes.stream()
                .flatMap(node -> runningTasks(node, world))
                .map(SwarmTask::id)
                .collect(Collectors.toSet());
        return nodes.isEmpty()
                ? Plan.nothingToDo()
                : RecoverRule.planDrain(nodes, tasks, Reason.OVERLAY_SPLIT, RequiredPolicy.AT_LEAST_MANUAL);
    }

    private static Stream<SwarmTask> runningTasks(SwarmNode node, World world) {
        return world.workload().orElseThrow().tasks().stream().filter(task -> task.isRunning() && task.isOn(node.id()));
    }

    /** Returns a refusal if a drain would stop a service for good, endanger its data, or was tried too often. */
    private static Optional<Plan> findDrainBlocker(SwarmNode node, World world) {
        if (node.isPaused()) {
            return Optional.of(
                    new Plan.Refuse(Reason.CANNOT_RESTART, "the node is paused, and would start no new task"));
        }
        Set<String> running =
                runningTasks(node, world).map(SwarmTask::serviceId).collect(Collectors.toSet());
        for (SwarmService service : world.workload().orElseThrow().services()) {
            if (service.oneShot() && running.contains(service.id())) {
                return Optional.of(new Plan.Refuse(
                        Reason.CANNOT_RESTART, "it would end " + service.name() + ", whose restart policy is none"));
            }
        }
        if (Recovery.requestedDrains(node, world)
                        .filter(ActionHistory.Entry::succeeded)
                        .count()
                >= Recovery.MAX_ATTEMPTS) {
            return Optional.of(new Plan.Refuse(Reason.LIMIT_REACHED, "drain"));
        }
        // A drain stops the same tasks as leaving the Swarm would, so the same check of their data applies.
        return DataSafety.checkLeave(world, node.id()).filter(Plan.Refuse.class::isInstance);
    }

    /**
     * Returns the reply to a {@link PeerRequest.Drain}: {@link PeerReply.Done} once the node's tasks have ended, and
     * otherwise a refusal. The reason {@code NOTHING_TO_REPAIR} means that no restart is needed, and
     * {@code OLD_TASKS_RUN} that the agent should ask again.
     */
    public static PeerReply reply(String agent, World world) {
        SwarmNode node = findCutOffNode(agent, world).orElse(null);
        if (node == null) {
            return PeerReply.refused(Reason.NOTHING_TO_REPAIR);
        }
        if (!node.isDrained()) {
            return findDrainBlocker(node, world)
                    .map(plan -> PeerReply.refused(plan.reason(), plan.detail()))
                    .orElseGet(() -> PeerReply.refused(Reason.OLD_TASKS_RUN));
        }
        // A node that is not ready cannot report the end of its tasks, so there is nothing to wait for.
        boolean tasksStillRun = node.isReady()
                && ActivateNodeRule.mayRunOldTasks(node, world.workload().orElseThrow(), world);
        return tasksStillRun ? PeerReply.refused(Reason.OLD_TASKS_RUN) : new PeerReply.Done("");
    }
}
