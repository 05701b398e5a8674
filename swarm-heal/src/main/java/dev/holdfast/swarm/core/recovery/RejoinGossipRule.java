package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Gossip;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.OverlayNetwork;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.data.DataSafety;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.Outcomes;
import dev.holdfast.swarm.core.world.nodes.KnownPeers;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Restarts Docker on a node that is isolated from the overlay networks. The usual cause is a forced recovery on another
 * host, which this class calls the <em>recovering manager</em>.
 *
 * <p>Docker daemons share the state of overlay networks by gossip, and a daemon looks for gossip peers only among the
 * managers that it knew when it started ({@code rejoinClusterBootStrap} in Moby). A worker that knew only managers that
 * are now lost therefore never finds the recovering manager. The rule restarts Docker in the following cases, each
 * after a grace period in which the daemon may recover by itself:
 *
 * <ul>
 *   <li>The recovering manager is missing from this node's gossip, or this worker has {@linkplain
 *       Gossip#hasDroppedItself dropped itself} from the gossip. The node first {@linkplain #needsDrain asks for a
 *       drain}.
 *   <li>Holdfast still keeps the node paused or drained after an absence, and the node runs no task and is missing
 *       from the leader's gossip.
 *   <li>This manager has dropped itself from the gossip. It needs no drain, because it can pin its own services.
 * </ul>
 *
 * <p>In the first two cases, a manager must have <em>cleared</em> the node, that is, confirmed in its report that the
 * node's tasks have stopped and Docker may be restarted. {@link RestartHold} implements the manager's side.
 */
public final class RejoinGossipRule implements Rule {

    @Override
    public Plan decide(World world) {
        if (!isRestartDue(world)) {
            return Plan.nothingToDo();
        }
        // A manager that has dropped itself must check that the restart endangers no data. In the other cases, the
        // manager that drained this node has already made that check.
        if (world.nodeId().isPresent() && isDroppedManager(world)) {
            Optional<Plan> objection =
                    DataSafety.checkLeave(world, world.nodeId().get());
            if (objection.isPresent() && objection.get() instanceof Plan.Refuse refusal) {
                return refusal;
            }
        }
        return RecoverRule.restartDocker(world, Reason.OVERLAY_PARTITIONED, RequiredPolicy.AT_LEAST_MANUAL);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        boolean restartIsDue = isRestartDue(world);
        List<Heartbeat> managers = Stream.concat(clearingManagers(world), findRecoveringManager(world).stream())
                .toList();
        List<PollRequest> requests = new ArrayList<>();
        if (restartIsDue || !managers.isEmpty()) {
            requests.add(new PollRequest(new Query.ListGossipPeers(), Timing.POLL_NORMAL));
        }
        if (!managers.isEmpty() && isWorkerWithoutPeers(world)) {
            requests.add(new PollRequest(new Query.ListOverlayNetworks(), Timing.POLL_SLOW));
        }
        managers.stream()
                .filter(manager -> isMissingFromGossip(manager, world))
                .flatMap(manager -> gossipProbe(manager).stream())
                .forEach(probe -> requests.add(new PollRequest(probe, Timing.POLL_NORMAL)));
        if (restartIsDue || isDroppedWorker(world)) {
            requests.addAll(RecoverRule.restartPollRequests(Timing.POLL_SLOW));
        }
        if (isDroppedManager(world)) {
            requests.add(new PollRequest(new Query.InspectOverlay(), Timing.POLL_NORMAL));
        }
        return List.copyOf(requests);
    }

    @Override
    public Duration gracePeriod(Plan.Act action, World world) {
        if (isIdleAndCleared(world) || isDroppedWorker(world) || isDroppedManager(world)) {
            return Timing.IDLE_NODE_GOSSIP;
        }
        // After an earlier attempt, the grace period has passed once, and the node may still be drained.
        Duration forceAge =
                findRecoveringManager(world).map(RejoinGossipRule::forceAge).orElse(Duration.ZERO);
        if (Recovery.restartsWithin(forceAge, world).findAny().isPresent()) {
            return Duration.ZERO;
        }
        return world.persistentState().nodeRoles().wasManager() ? Timing.MANAGER_GOSSIP : Timing.WORKER_GOSSIP;
    }

    @Override
    public Optional<Plan> awaitClearance(Plan.Act action, World world) {
        if (isDroppedManager(world) || clearingManagers(world).findAny().isPresent()) {
            return Optional.empty();
        }
        return Optional.of(
                new Plan.Wait(Reason.OVERLAY_PARTITIONED, "waiting for a manager to drain this node", world.now()));
    }

    private static boolean isRestartDue(World world) {
        return needsDrain(world) || isIdleAndCleared(world) || isDroppedManager(world);
    }

    /** Returns whether this node needs a restart of Docker for which a manager must first drain it. */
    public static boolean needsDrain(World world) {
        if (isDroppedWorker(world)) {
            return Recovery.findRestartObstacle(world).isEmpty() && Recovery.mayRestart(Timing.SIDE_EFFECTS, world);
        }
        return findRecoveringManagerMissingFromGossip(world)
                        .filter(recoveringManager -> isIsolatedFrom(recoveringManager, world))
                        .isPresent()
                && !isDroppedManager(world);
    }

    /**
     * Returns whether this node is a worker that has {@linkplain Gossip#hasDroppedItself dropped itself} from the
     * gossip.
     */
    public static boolean isDroppedWorker(World world) {
        return world.docker().is(SwarmState.WORKER) && world.transientState().droppedFromGossip();
    }

    /**
     * Returns whether this node is a manager that has dropped itself from the gossip, a service depends on the gossip,
     * and another restart is allowed.
     */
    private static boolean isDroppedManager(World world) {
        return world.workload().filter(Workload::usesOverlay).isPresent()
                && world.successfulResult(new Query.InspectOverlay())
                        .filter(overlay -> world.gossipWith(overlay.peers()).hasDroppedItself())
                        .isPresent()
                && Recovery.mayRestart(Timing.STEP, world);
    }

    /**
     * Returns whether this node runs no tasks, is isolated from the gossip, and has been cleared for a restart by a
     * manager. This causes only one restart, because the manager's hold expires before a second one is allowed. The
     * exception is a new forced recovery.
     */
    private static boolean isIdleAndCleared(World world) {
        return clearingManagers(world).anyMatch(manager -> isIsolatedFrom(manager, world))
                && world.successfulResult(new Query.ListTaskContainers())
                        .filter(List::isEmpty)
                        .isPresent()
                && (Recovery.mayRestart(Timing.SIDE_EFFECTS, world)
                        || findRecoveringManagerMissingFromGossip(world).isPresent());
    }

    /** Returns the agents of the managers that have cleared this node for a restart of Docker. */
    private static Stream<Heartbeat> clearingManagers(World world) {
        return managerAgents(world)
                .filter(report -> world.nodeId()
                        .filter(report.healing().clearedForRestart()::contains)
                        .isPresent())
                .filter(report -> runsOnKnownManager(report, world));
    }

    /**
     * Returns the reports of the other managers that see a leader. The stream is empty unless this node is a worker or
     * has a leader itself.
     */
    private static Stream<Heartbeat> managerAgents(World world) {
        if (!world.hasLeader() && !world.docker().is(SwarmState.WORKER)) {
            return Stream.empty();
        }
        return world.peerReports(KnownPeers.PRESENCE_TIMEOUT).stream().filter(Heartbeat::seesLeader);
    }

    /** Returns the report of the recovering manager, if that manager is missing from this node's gossip. */
    public static Optional<Heartbeat> findRecoveringManagerMissingFromGossip(World world) {
        return findRecoveringManager(world).filter(recoveringManager -> isMissingFromGossip(recoveringManager, world));
    }

    /**
     * Returns the report of the manager that has recently forced a new cluster. Returns empty if this host has since
     * gossiped with that manager, restarted Docker, or given up on the restart.
     */
    private static Optional<Heartbeat> findRecoveringManager(World world) {

        // The most recent forced recovery may have been interrupted or abandoned, so prefer one that took effect.
        Comparator<Heartbeat> recoveringFirst =
                Comparator.comparing(report -> !report.healing().forces().recovering());
        return managerAgents(world)
                .filter(report -> forceAge(report).compareTo(Outcomes.MAX_AGE) < 0)
                .filter(report -> runsOnKnownManager(report, world))
                .min(recoveringFirst.thenComparing(RejoinGossipRule::forceAge))
                .filter(report -> !wasSeenSinceForce(report, world) && Recovery.mayRestart(forceAge(report), world));
    }

    /**
     * Returns whether this node has gossiped with the manager since its forced recovery. If so, a later gap in the
     * gossip has another cause, such as a loose cable.
     */
    private static boolean wasSeenSinceForce(Heartbeat recoveringManager, World world) {
        Timestamp seenAt = world.transientState().seenInGossip().get(recoveringManager.agent());
        return seenAt != null && seenAt.isYoungerThan(forceAge(recoveringManager), world.now());
    }

    /**
     * Returns whether the agent runs at a manager address that Docker knows. Without this check, any agent could
     * trigger a restart by reporting an address that is not a gossip peer.
     */
    private static boolean runsOnKnownManager(Heartbeat report, World world) {
        Optional<String> address = report.swarm().nodeAddress();
        return address.isPresent()
                && world.peers().isAt(report.agent(), address)
                && Manager.endpoints(world.membership().others())
                        .anyMatch(manager -> manager.host().equals(address.get()));
    }

    /**
     * Returns the time since the agent's last forced recovery. If there was none, returns an age that is too old to
     * matter.
     */
    private static Duration forceAge(Heartbeat recoveringManager) {
        return recoveringManager
                .healing()
                .forces()
                .secondsSinceForce()
                .map(Duration::ofSeconds)
                .orElse(Outcomes.MAX_AGE);
    }

    /**
     * Returns whether the manager is missing from the gossip although no firewall blocks its port, so that a restart
     * can help.
     */
    private static boolean isIsolatedFrom(Heartbeat manager, World world) {
        return isMissingFromGossip(manager, world)
                && gossipProbe(manager).flatMap(world::result).orElse(false);
    }

    private static Optional<Query.ProbeGossipPort> gossipProbe(Heartbeat manager) {
        return manager.swarm().nodeAddress().map(Query.ProbeGossipPort::new);
    }

    private static boolean isMissingFromGossip(Heartbeat manager, World world) {
        return world.gossip().membershipOf(manager.swarm().nodeAddress()) == Gossip.Membership.MISSING
                || (isWorkerWithoutPeers(world) && hasIngressNetwork(world));
    }

    /**
     * Returns whether this worker lists no gossip peer, not even itself. That is normal without an ingress network.
     * With one, the daemon has dropped itself from the gossip and has then lost all other nodes.
     */
    private static boolean isWorkerWithoutPeers(World world) {
        return world.docker().is(SwarmState.WORKER)
                && world.successfulResult(new Query.ListGossipPeers())
                        .filter(Set::isEmpty)
                        .isPresent();
    }

    private static boolean hasIngressNetwork(World world) {
        return world.successfulResult(new Query.ListOverlayNetworks()).orElse(List.of()).stream()
                .anyMatch(OverlayNetwork::ingress);
    }
}
