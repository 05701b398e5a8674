package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.KnownPeers;
import dev.holdfast.swarm.core.world.Outcomes;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Restarts Docker on a node that is cut off from the overlay networks, usually because another host, the
 * <em>healer</em>, ran a force.
 *
 * <p>Docker daemons share overlay network state by gossip, and a daemon searches for gossip peers only among the
 * managers that it knew when it started. A worker that joined through a lost manager therefore never finds the
 * healer. A node that a manager {@linkplain NodeReturn#awaitingGossip holds back} for that reason restarts as soon
 * as its old tasks have ended, and so does a worker that {@linkplain #asksForDrain asks} for that. One that has kept its tasks through a force takes three steps:
 * <ol>
 * <li>Wait for a grace period, in case the daemon finds the healer by itself.
 * <li>Ask the healer's agent to drain this node ({@link #consentQuery}). {@link DrainRequests} is the other
 * side.
 * <li>When the healer confirms that the tasks have ended, restart Docker, once for each force.
 * </ol>
 */
public final class RejoinGossipRule implements Rule {

    @Override
    public Plan decide(World world) {
        if (!needsNoDrain(world) && findHealerMissingFromGossip(world).isEmpty()) {
            return Plan.nothingToDo();
        }
        return RecoverRule.restartDocker(world, Reason.OVERLAY_SPLIT, RequiredPolicy.AT_LEAST_MANUAL);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (!hasDroppedItself(world)
                && !isDroppedWorker(world)
                && waitingManagers(world).findAny().isEmpty()
                && findRecentHealer(world).isEmpty()) {
            return List.of();
        }
        List<PollRequest> requests =
                new ArrayList<>(List.of(new PollRequest(new Query.ListGossipPeers(), Timing.POLL_NORMAL)));
        if (needsNoDrain(world)
                || isDroppedWorker(world)
                || findHealerMissingFromGossip(world).isPresent()) {
            requests.addAll(RecoverRule.restartPollRequests(Timing.POLL_SLOW));
        }
        if (hasDroppedItself(world)) {
            requests.add(new PollRequest(new Query.InspectOverlay(), Timing.POLL_NORMAL));
        }
        return List.copyOf(requests);
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        if (needsNoDrain(world)) {
            return Timing.HELD_BACK_GOSSIP;
        }
        // After an earlier attempt, the grace period has passed once, and the node may still be drained.
        Duration forceAge =
                findRecentHealer(world).map(RejoinGossipRule::forceAge).orElse(Duration.ZERO);
        if (Recovery.restartsWithin(forceAge, world).findAny().isPresent()) {
            return Duration.ZERO;
        }
        return world.persistentState().nodeRoles().wasManager() ? Timing.MANAGER_GOSSIP : Timing.WORKER_GOSSIP;
    }

    @Override
    public Optional<Query.Consent> consentQuery(Plan.Act action, World world) {
        return findRecentHealer(world)
                .filter(_ -> !needsNoDrain(world))
                .map(healer -> new Query.RequestDrain(healer.agent()));
    }

    private static boolean needsNoDrain(World world) {
        return isHeldBackForRestart(world) || hasDroppedItself(world);
    }

    /** Checks for {@link Overlay#hasDroppedItself} on a worker, which knows the other nodes only from their agents. */
    public static boolean isDroppedWorker(World world) {
        if (!world.docker().is(SwarmState.WORKER) || world.gossipPeers().isEmpty()) {
            return false;
        }
        Optional<String> own = world.docker().snapshot().orElseThrow().nodeAddress();
        return world.peers().all().stream()
                .map(peer -> peer.report().swarm().nodeAddress())
                .filter(address -> !address.equals(own))
                .flatMap(Optional::stream)
                .toList()
                .containsAll(world.gossipPeers());
    }

    /** Returns whether such a worker would restart Docker once a manager holds it back. It can't pin its services itself. */
    public static boolean asksForDrain(World world) {
        return isDroppedWorker(world)
                && world.queryResults()
                        .get(new Query.ListGossipPeers())
                        .orElseThrow()
                        .wasUnchangedFor(Timing.HELD_BACK_GOSSIP)
                && Recovery.findRestartObstacle(world).isEmpty()
                && Recovery.mayRestart(Timing.SIDE_EFFECTS, world);
    }

    /** This never ends by itself. A manager needs no drain, because it pins its services first. */
    private static boolean hasDroppedItself(World world) {
        return world.workload().filter(Workload::usesOverlay).isPresent()
                && world.successfulResult(new Query.InspectOverlay())
                        .filter(overlay -> overlay.hasDroppedItself(
                                world.docker().snapshot().orElseThrow()))
                        .isPresent()
                && Recovery.mayRestart(Timing.STEP, world);
    }

    /** Unless there is a new force, the manager gives up its wait before a second restart would be due. */
    private static boolean isHeldBackForRestart(World world) {
        return waitingManagers(world)
                        .anyMatch(manager -> isDroppedWorker(world)
                                || isMissingFromGossip(manager.swarm().nodeAddress(), world))
                && world.successfulResult(new Query.ListTaskContainers())
                        .filter(List::isEmpty)
                        .isPresent()
                && (Recovery.mayRestart(Timing.SIDE_EFFECTS, world)
                        || findHealerMissingFromGossip(world).isPresent());
    }

    /** Returns the agents of the managers that hold this node back until it is in their gossip. */
    private static Stream<AgentReport> waitingManagers(World world) {
        return managerAgents(world)
                .filter(report -> world.nodeId()
                        .filter(report.healing().awaitingGossip()::contains)
                        .isPresent())
                .filter(report -> runsOnKnownManager(report, world));
    }

    private static Stream<AgentReport> managerAgents(World world) {
        if (!world.hasLeader() && !world.docker().is(SwarmState.WORKER)) {
            return Stream.empty();
        }
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream().filter(AgentReport::seesLeader);
    }

    /** Returns the agent of the manager that has recently forced, if this node does not gossip with that manager. */
    public static Optional<AgentReport> findHealerMissingFromGossip(World world) {
        return findRecentHealer(world)
                .filter(healer -> isMissingFromGossip(healer.swarm().nodeAddress(), world));
    }

    /**
     * Returns the agent of the manager that has recently forced, unless this host has since gossiped with it,
     * restarted Docker or given up on the restart.
     */
    private static Optional<AgentReport> findRecentHealer(World world) {

        // The latest force may have been interrupted or given up. Its agent then serves no drain requests.
        Comparator<AgentReport> recoveringFirst =
                Comparator.comparing(report -> !report.healing().forces().recovering());
        return managerAgents(world)
                .filter(report -> forceAge(report).compareTo(Outcomes.MAX_AGE) < 0)
                .filter(report -> runsOnKnownManager(report, world))
                .min(recoveringFirst.thenComparing(RejoinGossipRule::forceAge))
                .filter(report -> !wasSeenSinceForce(report, world) && Recovery.mayRestart(forceAge(report), world));
    }

    /** Once this node has found the healer, a later gap in the gossip has another cause, such as a loose cable. */
    private static boolean wasSeenSinceForce(AgentReport healer, World world) {
        Timestamp seenAt = world.transientState().seenInGossip().get(healer.agent());
        return seenAt != null && seenAt.isYoungerThan(forceAge(healer), world.now());
    }

    /**
     * Returns whether the agent runs at a manager address that Docker knows. Without this check, any agent could
     * trigger a restart by reporting an address that is not a gossip peer.
     */
    private static boolean runsOnKnownManager(AgentReport report, World world) {
        Optional<String> address = report.swarm().nodeAddress();
        return world.peers().isAt(report.agent(), address)
                && Manager.endpoints(world.membership().others())
                        .anyMatch(manager -> address.equals(Optional.of(manager.host())));
    }

    /** Returns the time since the agent's last force. Without one, the result is too old to matter. */
    private static Duration forceAge(AgentReport healer) {
        return healer.healing()
                .forces()
                .secondsSinceForce()
                .map(Duration::ofSeconds)
                .orElse(Outcomes.MAX_AGE);
    }

    /**
     * Returns whether the address is missing from this daemon's gossip peers. An empty peer list proves nothing: the
     * daemon has no gossip at all, or the Swarm has no ingress network.
     */
    static boolean isMissingFromGossip(Optional<String> address, World world) {
        Set<String> peers = world.gossipPeers();
        return !peers.isEmpty() && address.filter(peers::contains).isEmpty();
    }

    /** Interprets the healer's reply on the requesting node. Returns empty if the node may restart Docker. */
    public static Optional<Plan> objectionFromReply(PeerReply reply, Timestamp now) {
        if (reply instanceof PeerReply.Done) {
            return Optional.empty();
        }
        String label = reply instanceof PeerReply.Refused refused ? refused.reason() : "";
        Plan objection = switch (LabelledEnum.parse(Reason.class, label).orElse(Reason.OVERLAY_SPLIT)) {
            // There is no answer that this agent understands.
            case OVERLAY_SPLIT -> new Plan.Wait(Reason.OVERLAY_SPLIT, reply.describeFailure(), now);
            // The healer finds that no restart is needed.
            case NOTHING_TO_REPAIR -> Plan.nothingToDo();
            // The drain is under way.
            case OLD_TASKS_RUN -> new Plan.Wait(Reason.OLD_TASKS_RUN, now);
            default -> new Plan.Refuse(Reason.CANNOT_RESTART, reply.describeFailure());
        };
        return Optional.of(objection);
    }
}
