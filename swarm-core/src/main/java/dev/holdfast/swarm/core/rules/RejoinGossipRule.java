package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Availability;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.DaemonRestart;
import dev.holdfast.swarm.core.services.NetworkCheck;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Restarts Docker on a node that was cut off from the overlay networks when another host, the <em>healer</em>,
 * ran {@code docker swarm init --force-new-cluster} (a force).
 *
 * <p>Docker daemons share overlay network state by gossip, and a daemon searches for gossip peers only among the
 * managers that it knew when it started. A worker that joined through a lost manager therefore never finds the
 * healer. The worker's agent asks the healer's agent to drain the node, and then restarts Docker once. This
 * class holds both sides of that exchange: first the cut-off node's, then the healer's.
 */
public final class RejoinGossipRule implements Rule {
    /** Grace period for a worker. A daemon that knows the healer finds it unaided, because it retries every minute. */
    private static final Duration WORKER_GRACE = Duration.ofSeconds(65);
    /** Grace period for a manager. A returning manager was measured to need up to 77 s. */
    private static final Duration MANAGER_GRACE = Duration.ofSeconds(90);
    /** Grace period after the agent crashed during the restart. It is short, because the node is still drained. */
    private static final Duration RESUME_GRACE = Duration.ofSeconds(15);

    private static final Duration GOSSIP_POLL_INTERVAL = Duration.ofSeconds(3);
    private static final Duration RESTART_POLL_INTERVAL = Duration.ofSeconds(15);
    private static final int MAX_ATTEMPTS = 3;

    @Override
    public Plan decide(World world) {
        return findHealerMissingFromGossip(world)
                .map(_ -> DaemonRestart.plan(world, Reason.OVERLAY_SPLIT))
                .orElseGet(Plan::nothingToDo);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        AgentReport healer = findRecentHealer(world).orElse(null);
        if (healer == null) {
            return List.of();
        }
        List<PollRequest> requests =
                new ArrayList<>(List.of(new PollRequest(new Query.ListGossipPeers(), GOSSIP_POLL_INTERVAL)));
        if (lacksPeer(healer.swarm().nodeAddress(), world)) {
            requests.addAll(DaemonRestart.pollRequests(RESTART_POLL_INTERVAL));
        }
        return List.copyOf(requests);
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        boolean restartInterrupted = world.history()
                .lastExecuted(Action.RESTART_ENGINE)
                .filter(restart ->
                        restart.result() == Result.UNKNOWN && restart.endedAt().isWithin(MANAGER_GRACE, world.now()))
                .isPresent();
        if (restartInterrupted) {
            return RESUME_GRACE;
        }
        return world.persistentState().nodeRoles().ownNode().manager() ? MANAGER_GRACE : WORKER_GRACE;
    }

    @Override
    public Optional<Query<Optional<Plan>>> consentQuery(Plan.Act action, World world) {
        return findRecentHealer(world).map(healer -> new Query.RequestDrain(healer.agent()));
    }

    /** Returns the agent of the manager that has recently forced, if this node does not gossip with that manager. */
    public static Optional<AgentReport> findHealerMissingFromGossip(World world) {
        return findRecentHealer(world).filter(healer -> lacksPeer(healer.swarm().nodeAddress(), world));
    }

    /**
     * Returns the agent of the manager that has recently forced, unless this host has since restarted Docker or
     * given up on the restart.
     */
    private static Optional<AgentReport> findRecentHealer(World world) {
        if (!world.hasLeader() && !world.docker().is(SwarmState.WORKER)) {
            return Optional.empty();
        }
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream()
                .filter(report -> report.seesLeader() && forceAge(report).compareTo(Recovery.MAX_DURATION) < 0)
                .filter(report -> isAtManager(report, world))
                .min(Comparator.comparing(RejoinGossipRule::forceAge))
                .filter(report -> mayRestart(forceAge(report), world));
    }

    /**
     * Returns whether the agent runs at a manager address that Docker knows. Without this check, any agent could
     * trigger a restart by reporting an address that is not a gossip peer.
     */
    private static boolean isAtManager(AgentReport report, World world) {
        return world.peers().isAt(report.agent(), report.swarm().nodeAddress())
                && Manager.endpoints(world.membership().others())
                        .anyMatch(
                                manager -> manager.host().equals(report.swarm().nodeAddress()));
    }

    /**
     * Returns the time since the agent's last force. An agent that never forced gets an age that is too old to
     * count.
     */
    private static Duration forceAge(AgentReport report) {
        return report.healing()
                .forces()
                .secondsSinceForce()
                .map(Duration::ofSeconds)
                .orElse(Recovery.MAX_DURATION);
    }

    private static boolean mayRestart(Duration forceAge, World world) {
        List<Result> attempts = world.history().executed(Action.RESTART_ENGINE).stream()
                .filter(restart -> restart.endedAt().isWithin(forceAge, world.now()))
                .map(ActionHistory.Entry::result)
                .toList();
        return Collections.frequency(attempts, Result.FAILURE) < MAX_ATTEMPTS && !attempts.contains(Result.SUCCESS);
    }

    /**
     * Returns whether the address is missing from this daemon's gossip peers. An empty peer list proves nothing: the
     * daemon has no gossip at all, or the Swarm has no ingress network.
     */
    private static boolean lacksPeer(String address, World world) {
        return world.successfulResult(new Query.ListGossipPeers())
                .filter(peers -> !peers.isEmpty() && !peers.contains(address))
                .isPresent();
    }

    // The following methods run on the healer.

    static List<PollRequest> healerPollRequests(World world) {
        boolean handlesRequest = agentsRequestingDrain(world).findAny().isPresent()
                || world.nodes().stream().anyMatch(node -> wasDrainedOnRequest(node, world));
        return handlesRequest ? List.of(new PollRequest(new Query.ListGossipPeers(), GOSSIP_POLL_INTERVAL)) : List.of();
    }

    /** Returns whether a node that was drained at its own request has not rejoined the gossip yet. */
    static boolean awaitsRestart(SwarmNode node, World world) {
        return wasDrainedOnRequest(node, world)
                && world.successfulResult(new Query.ListGossipPeers())
                        .filter(peers -> peers.contains(node.hostAddress()))
                        .isEmpty();
    }

    private static boolean wasDrainedOnRequest(SwarmNode node, World world) {
        return node.isDrainedByHoldfast() && countRequestedDrains(node, world) > 0;
    }

    private static long countRequestedDrains(SwarmNode node, World world) {
        return Recovery.of(world).stream()
                .flatMap(recovery -> recovery.steps().executed(Action.DRAIN).stream())
                .filter(step -> step.result() != Result.FAILURE
                        && step.act().reason() == Reason.OVERLAY_SPLIT
                        && ((Operation.Drain) step.operation()).nodeIds().contains(node.id()))
                .count();
    }

    private static Stream<String> agentsRequestingDrain(World world) {
        return world.responsibilities().peerRequests().stream()
                .map(Timed::value)
                .filter(received -> received.request() instanceof PeerRequest.Drain)
                .map(Observation.PeerRequested::agent);
    }

    /** Returns the nodes whose agents request a drain and that are missing from this host's gossip too. */
    private static List<SwarmNode> findCutOffNodes(World world) {
        return agentsRequestingDrain(world)
                .flatMap(agent -> findCutOffNode(agent, world).stream())
                .toList();
    }

    private static Optional<SwarmNode> findCutOffNode(String agent, World world) {
        if (Recovery.of(world).isEmpty() || world.workload().isEmpty()) {
            return Optional.empty();
        }
        return world.peers()
                .findByName(agent)
                .flatMap(host -> world.node(host.report().nodeId()))
                .filter(node -> world.peers().isAt(agent, node.hostAddress()) && lacksPeer(node.hostAddress(), world))
                // A restart is pointless if no service uses an overlay network, unless the drain itself has stopped
                // the last such task.
                .filter(node -> wasDrainedOnRequest(node, world)
                        || NetworkCheck.usesOverlay(world.workload().orElseThrow()));
    }

    static Plan planRequestedDrain(World world) {
        List<SwarmNode> nodes = findCutOffNodes(world).stream()
                .filter(node ->
                        !isDrained(node) && findDrainBlocker(node, world).isEmpty())
                .toList();
        Set<String> tasks = nodes.stream()
                .flatMap(node -> runningTasks(node, world))
                .map(SwarmTask::id)
                .collect(Collectors.toSet());
        return nodes.isEmpty() ? Plan.nothingToDo() : RecoverRule.planDrain(nodes, tasks, Reason.OVERLAY_SPLIT);
    }

    private static Stream<SwarmTask> runningTasks(SwarmNode node, World world) {
        return world.workload().orElseThrow().tasks().stream()
                .filter(task -> task.isRunning() && task.nodeId().equals(node.id()));
    }

    private static boolean isDrained(SwarmNode node) {
        return node.isDrainedByHoldfast() || node.availability() == Availability.DRAIN;
    }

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
        if (countRequestedDrains(node, world) >= MAX_ATTEMPTS) {
            return Optional.of(new Plan.Refuse(Reason.LIMIT_REACHED, "drain"));
        }
        return DataSafety.checkLeave(world, node.id()).filter(Plan.Refuse.class::isInstance);
    }

    /**
     * Returns the healer's reply to a {@link PeerRequest.Drain}. The reply is {@link PeerReply.Done} once the node's
     * tasks have ended.
     */
    public static PeerReply replyToDrainRequest(String agent, World world) {
        SwarmNode node = findCutOffNode(agent, world).orElse(null);
        if (node == null) {
            return PeerReply.refused(Reason.AS_IT_SHOULD_BE, "");
        }
        if (!isDrained(node)) {
            return findDrainBlocker(node, world)
                    .map(plan -> PeerReply.refused(plan.reason(), plan.detail()))
                    .orElseGet(() -> PeerReply.refused(Reason.OLD_TASKS_RUN, ""));
        }
        // A node that is not ready cannot report the end of its tasks, so there is nothing to wait for.
        boolean tasksStillRun = node.isReady()
                && !ActivateNodeRule.oldTasksTimeout(node, world.workload().orElseThrow(), world)
                        .isZero();
        return tasksStillRun ? PeerReply.refused(Reason.OLD_TASKS_RUN, "") : new PeerReply.Done("");
    }

    /** Interprets the healer's reply on the requesting node. Returns empty if the node may restart Docker. */
    public static Optional<Plan> objectionFromReply(PeerReply reply, Timestamp now) {
        if (reply instanceof PeerReply.Done) {
            return Optional.empty();
        }
        Optional<Reason> reason = Optional.empty();
        if (reply instanceof PeerReply.Refused refused) {
            reason = LabelledEnum.parse(Reason.class, refused.reason());
        }
        if (reason.isEmpty()) {
            return Optional.of(new Plan.Wait(Reason.OVERLAY_SPLIT, reply.describeFailure(), now));
        }
        Plan objection = switch (reason.get()) {
            case AS_IT_SHOULD_BE -> Plan.nothingToDo();
            case OLD_TASKS_RUN -> new Plan.Wait(Reason.OLD_TASKS_RUN, "", now);
            default -> new Plan.Refuse(Reason.CANNOT_RESTART, reply.describeFailure());
        };
        return Optional.of(objection);
    }
}
