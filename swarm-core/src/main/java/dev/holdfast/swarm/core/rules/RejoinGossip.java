package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmService;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.SwarmTask;
import dev.holdfast.swarm.core.data.DataCheck;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.services.DaemonRestart;
import dev.holdfast.swarm.core.services.NetworkCheck;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Question;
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
 * Restarts Docker on a node that another host's force has cut off from the overlay networks.
 *
 * <p>A daemon looks for gossip peers only at the managers that it knew when it started. A worker that joined through a lost manager
 * therefore never finds the healer. Its agent asks the healer's agent to pin its services and drain it, and then restarts Docker once.
 */
public final class RejoinGossip implements Rule {
    /** A daemon that knows the healer finds it by itself, because it retries each minute. */
    private static final Duration WORKER_GRACE = Duration.ofSeconds(65);
    /** A returning manager has needed up to 77 s. */
    private static final Duration MANAGER_GRACE = Duration.ofSeconds(90);

    private static final Duration EVERY = Duration.ofSeconds(3);
    private static final Duration IDLE = Duration.ofSeconds(15);
    private static final int MAX_TRIES = 3;

    @Override
    public Plan decide(World world) {
        return unreachedHealer(world)
                .map(_ -> DaemonRestart.plan(world, Reason.OVERLAY_SPLIT))
                .orElseGet(Plan::allWell);
    }

    @Override
    public List<Need> needs(World world) {
        AgentReport healer = healer(world).orElse(null);
        if (healer == null) {
            return List.of();
        }
        List<Need> needs = new ArrayList<>(List.of(new Need(new Question.GossipPeers(), EVERY)));
        if (lacksPeer(healer.nodeAddress(), world)) {
            needs.addAll(DaemonRestart.needs(IDLE));
        }
        return List.copyOf(needs);
    }

    @Override
    public Duration grace(Plan.Act wish, World world) {
        // After a crash during the restart, the node is still drained.
        if (world.history()
                .last(Action.RESTART_ENGINE)
                .filter(restart ->
                        restart.result() == Result.UNKNOWN && restart.ended().isWithin(MANAGER_GRACE, world.now()))
                .isPresent()) {
            return IDLE;
        }
        return world.memory().roles().own().manager() ? MANAGER_GRACE : WORKER_GRACE;
    }

    @Override
    public Optional<Question<Optional<Plan>>> consent(Plan.Act wish, World world) {
        return healer(world).map(healer -> new Question.Drained(healer.agent()));
    }

    /** {@return the agent of the manager that has just forced, if this node does not gossip with it} */
    public static Optional<AgentReport> unreachedHealer(World world) {
        return healer(world).filter(healer -> lacksPeer(healer.nodeAddress(), world));
    }

    /** {@return the agent of the manager that has just forced, unless this host has restarted Docker since} */
    private static Optional<AgentReport> healer(World world) {
        if (!world.hasLeader() && !world.engine().is(SwarmState.WORKER)) {
            return Optional.empty();
        }
        return world.heard(Hosts.PRESENT).stream()
                .filter(report -> report.seesLeader() && forceAge(report).compareTo(Recovery.MAX_DURATION) < 0)
                .filter(report -> isAtManager(report, world))
                .min(Comparator.comparing(RejoinGossip::forceAge))
                .filter(report -> mayRestart(forceAge(report), world));
    }

    /** The address must be one that Docker knows, or any agent could make this node miss a peer. */
    private static boolean isAtManager(AgentReport report, World world) {
        return world.hosts().isAt(report.agent(), report.nodeAddress())
                && Manager.endpoints(world.membership().others())
                        .anyMatch(manager -> manager.host().equals(report.nodeAddress()));
    }

    private static Duration forceAge(AgentReport report) {
        Integer seconds = report.forces().secondsAgo();
        return seconds == null ? Recovery.MAX_DURATION : Duration.ofSeconds(seconds);
    }

    private static boolean mayRestart(Duration forceAge, World world) {
        List<Result> tries = world.history().of(Action.RESTART_ENGINE).stream()
                .filter(restart -> restart.ended().isWithin(forceAge, world.now()))
                .map(History.Entry::result)
                .toList();
        return Collections.frequency(tries, Result.FAILURE) < MAX_TRIES && !tries.contains(Result.SUCCESS);
    }

    /** An empty list proves nothing: the daemon has no gossip, or the Swarm has no ingress network. */
    private static boolean lacksPeer(String address, World world) {
        return world.value(new Question.GossipPeers())
                .filter(peers -> !peers.isEmpty() && !peers.contains(address))
                .isPresent();
    }

    // The healer's side.

    static List<Need> needsOfHealer(World world) {
        return requesters(world).findAny().isEmpty()
                        && world.nodes().stream().noneMatch(node -> wasDrainedOnRequest(node, world))
                ? List.of()
                : List.of(new Need(new Question.GossipPeers(), EVERY));
    }

    /** {@return whether a node that was drained on its request is not back in the gossip yet} */
    static boolean awaitsRestart(SwarmNode node, World world) {
        return wasDrainedOnRequest(node, world)
                && world.value(new Question.GossipPeers())
                        .filter(peers -> peers.contains(node.hostAddress()))
                        .isEmpty();
    }

    private static boolean wasDrainedOnRequest(SwarmNode node, World world) {
        return node.isDrainedByHoldfast() && requestedDrains(node, world) > 0;
    }

    private static long requestedDrains(SwarmNode node, World world) {
        return Recovery.of(world).stream()
                .flatMap(recovery -> recovery.steps().of(Action.DRAIN).stream())
                .filter(step -> step.result() != Result.FAILURE
                        && step.act().reason() == Reason.OVERLAY_SPLIT
                        && ((Call.Drain) step.call()).nodeIds().contains(node.id()))
                .count();
    }

    private static Stream<String> requesters(World world) {
        return world.role().requests().stream()
                .map(Timed::value)
                .filter(each -> each.request() instanceof PeerRequest.Drain)
                .map(Observation.Requested::agent);
    }

    /** {@return the nodes whose agents ask for a drain, and which this host does not gossip with either} */
    private static List<SwarmNode> cutOffNodes(World world) {
        return requesters(world)
                .flatMap(agent -> cutOffNode(agent, world).stream())
                .toList();
    }

    private static Optional<SwarmNode> cutOffNode(String agent, World world) {
        return world.hosts()
                .named(agent)
                .flatMap(host -> world.node(host.report().nodeId()))
                .filter(node -> world.hosts().isAt(agent, node.hostAddress()) && lacksPeer(node.hostAddress(), world))
                .filter(_ -> Recovery.of(world).isPresent() && world.workload().isPresent())
                // The drain may have stopped the last task on an overlay network.
                .filter(node -> wasDrainedOnRequest(node, world)
                        || NetworkCheck.usesOverlay(world.workload().orElseThrow()));
    }

    static Plan drainOnRequest(World world) {
        List<SwarmNode> nodes = cutOffNodes(world).stream()
                .filter(node -> !isDrained(node) && drainObstacle(node, world).isEmpty())
                .toList();
        Set<String> tasks = nodes.stream()
                .flatMap(node -> runningTasks(node, world))
                .map(SwarmTask::id)
                .collect(Collectors.toSet());
        return nodes.isEmpty() ? Plan.allWell() : Recover.drain(nodes, tasks, Reason.OVERLAY_SPLIT);
    }

    private static Stream<SwarmTask> runningTasks(SwarmNode node, World world) {
        return world.workload().orElseThrow().tasks().stream()
                .filter(task -> task.isRunning() && task.nodeId().equals(node.id()));
    }

    private static boolean isDrained(SwarmNode node) {
        return node.isDrainedByHoldfast() || node.availability().equals("drain");
    }

    private static Optional<Plan> drainObstacle(SwarmNode node, World world) {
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
        if (requestedDrains(node, world) >= MAX_TRIES) {
            return Optional.of(new Plan.Refuse(Reason.LIMIT_REACHED, "drain"));
        }
        return Optional.ofNullable(DataCheck.beforeLeave(world, node.id())).filter(Plan.Refuse.class::isInstance);
    }

    /** {@return the healer's reply to a {@link PeerRequest.Drain}} It is {@link PeerReply.Done} once the node's tasks have ended. */
    public static PeerReply answer(String agent, World world) {
        SwarmNode node = cutOffNode(agent, world).orElse(null);
        if (node == null) {
            return PeerReply.refused(Reason.AS_IT_SHOULD_BE, "");
        }
        if (!isDrained(node)) {
            return drainObstacle(node, world)
                    .map(plan -> PeerReply.refused(plan.reason(), plan.detail()))
                    .orElseGet(() -> PeerReply.refused(Reason.OLD_TASKS_RUN, ""));
        }
        // A node that the leader does not hear can't report the end of its tasks.
        boolean busy = node.isReady()
                && !Activate.waitForOldTasks(node, world.workload().orElseThrow(), world)
                        .isZero();
        return busy ? PeerReply.refused(Reason.OLD_TASKS_RUN, "") : new PeerReply.Done("");
    }

    /** {@return what the healer's reply means for the node that has asked; empty if it may restart Docker} */
    public static Optional<Plan> objection(PeerReply reply, Moment now) {
        if (reply instanceof PeerReply.Done) {
            return Optional.empty();
        }
        Reason reason =
                reply instanceof PeerReply.Refused refused ? LabelledEnum.parse(Reason.class, refused.reason()) : null;
        return Optional.of(
                switch (reason) {
                    case null -> new Plan.Wait(Reason.OVERLAY_SPLIT, reply.objection(), now);
                    case AS_IT_SHOULD_BE -> Plan.allWell();
                    case OLD_TASKS_RUN -> new Plan.Wait(reason, "", now);
                    default -> new Plan.Refuse(Reason.CANNOT_RESTART, reply.objection());
                });
    }
}
