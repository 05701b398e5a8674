package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Placements;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.cluster.TaskState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the rules for a node's return have in common. A node is <em>held back</em> while it is ready, and Holdfast's
 * pause or drain keeps new tasks from it. All state is in the Swarm, so any manager can finish what another has begun.
 */
public final class NodeReturn {

    private NodeReturn() {}

    static List<SwarmNode> heldBack(World world) {
        return world.nodes().stream()
                .filter(node -> node.isCordoned() && node.isReady())
                .toList();
    }

    /**
     * Returns the ids of the nodes that are held back until they are in the gossip, for which {@link RejoinGossipRule}
     * restarts their Docker. Nobody could reach a task that started there sooner.
     */
    public static Set<String> awaitingGossip(World world) {
        return heldBack(world).stream()
                .filter(node -> !isLeftToLeader(world)
                        && !world.isOwnNode(node.id())
                        && (RejoinGossipRule.isMissingFromGossip(node.hostAddress(), world)
                                || needsRestart(node, world)))
                .filter(node -> world.workload().stream()
                        .anyMatch(workload -> workload.usesOverlay()
                                && keptTasks(node, workload).findAny().isEmpty()))
                .map(SwarmNode::id)
                .collect(Collectors.toSet());
    }

    /** Returns whether the agent at the node's address waits for a drain, and it is up to this manager. */
    static boolean needsRestart(SwarmNode node, World world) {
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                        .filter(report -> report.healing().needsRestart()
                                && report.healing().policy().repairsAutomatically())
                        .anyMatch(report ->
                                report.isFromNode(node.id()) && world.peers().isAt(report.agent(), node.hostAddress()))
                && !isLeftToLeader(world);
    }

    /** Returns the tasks that the node is meant to keep, which it has if it was paused and never given up. */
    static Stream<SwarmTask> keptTasks(SwarmNode node, Workload workload) {
        return workload.tasks().stream()
                .filter(task -> task.isOn(node.id()) && task.isWanted() && task.mayRun() && !node.isDrained());
    }

    /** Returns a node that fits a pending task of the service, and whose return has not yet taken too long. */
    public static Optional<SwarmNode> findAwaitedNode(SwarmService service, List<SwarmTask> tasks, World world) {
        return world.nodes().stream()
                .filter(node -> unchangedSince(node, world)
                        .isYoungerThan(node.isCordoned() ? Timing.WRITER_STOP : Timing.SCHEDULING, world.now()))
                .filter(node -> unplaced(tasks).findAny().isPresent() && fits(service, node, world))
                .findFirst();
    }

    /**
     * Returns whether a task is still pending although a node that fits it has become available since. The scheduler
     * drops a pending task from its queue when the service is deployed again, even unchanged (moby/moby#53722). A new
     * task is younger than the node's return, so a misjudged service is started only once for each return or election.
     */
    public static boolean isStranded(SwarmService service, List<SwarmTask> tasks, World world) {
        return unplaced(tasks)
                .anyMatch(task -> world.nodes().stream()
                        .filter(node -> task.timestamp()
                                .isBefore(unchangedSince(node, world).wall()))
                        .filter(node -> unchangedSince(node, world).hasReachedAge(Timing.SCHEDULING, world.now()))
                        .anyMatch(node -> !node.isCordoned() && fits(service, node, world)));
    }

    private static Stream<SwarmTask> unplaced(List<SwarmTask> tasks) {
        return tasks.stream()
                .filter(task -> task.isWanted()
                        && task.state() == TaskState.PENDING
                        && task.nodeId().isEmpty());
    }

    private static boolean fits(SwarmService service, SwarmNode node, World world) {
        Placements placements = Placements.of(world.workload().orElseThrow(), List.of(node));
        return placements.services().stream()
                .filter(placed ->
                        placed.spec().equals(service) && !placed.nodeIds().contains(node.id()))
                .anyMatch(placed -> placements
                        .findUnmetRequirement(placed, placements.nodes().getFirst())
                        .isEmpty());
    }

    static Timestamp unchangedSince(SwarmNode node, World world) {
        return world.transientState().nodeTimers().unchangedSince(node);
    }

    /** Returns the agent of another node, if it has ever reported. */
    static Optional<KnownPeers.Peer> findAgent(SwarmNode node, World world) {
        return world.peers().all().stream()
                .filter(peer ->
                        peer.report().isFromNode(node.id()) || world.peers().isAt(peer.name(), node.hostAddress()))
                .max(Comparator.comparing(KnownPeers.Peer::reportedAt));
    }

    /** Returns the current report of another node's agent. */
    static Optional<AgentReport> findReport(SwarmNode node, World world) {
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(report -> report.isFromNode(node.id()))
                .findFirst();
    }

    /** Returns the services with a container on the node, at least those with data, if its agent has listed them. */
    static Optional<Set<String>> findLocalServices(SwarmNode node, World world) {
        if (world.isOwnNode(node.id())) {
            return world.successfulResult(new Query.ListTaskContainers()).map(TaskContainer::serviceIds);
        }
        return findReport(node, world)
                .map(AgentReport::containers)
                .flatMap(containers -> containers
                        .runningServices()
                        .or(() -> containers.dataLocations().map(Map::keySet)));
    }

    /**
     * A manager that a force has removed from Raft goes on forwarding to the leader, its own node's heartbeats too.
     * When it notices the removal and stops, Swarm can give the node up for a second, which is too short for a pause.
     */
    static boolean runsRemovedManager(SwarmNode node, World world) {
        return node.isOutsideRaft()
                && (world.isOwnNode(node.id())
                        || findReport(node, world)
                                .filter(AgentReport::seesLeader)
                                .isPresent());
    }

    /** Returns whether the node's agent has vanished so recently that Swarm may be about to give the node up. */
    static boolean hasJustFallenSilent(SwarmNode node, World world) {
        return findAgent(node, world)
                .filter(agent -> agent.shutDownAt().isEmpty())
                .map(KnownPeers.Peer::reportedAt)
                .filter(at -> at.hasReachedAge(KnownPeers.PRESENCE_TIMEOUT, world.now())
                        && at.isYoungerThan(Timing.HEARTBEAT_TIMEOUT, world.now()))
                .isPresent();
    }

    /** Returns the delay if the leader's agent is there to take a step first, so that the step is taken only once. */
    static Duration yieldToLeader(Duration delay, World world) {
        return isLeftToLeader(world) ? delay : Duration.ZERO;
    }

    private static boolean isLeftToLeader(World world) {
        return world.clusterReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .anyMatch(report -> report.seesLeader()
                        && report.nodeId().equals(world.docker().lastLeaderId()));
    }
}
