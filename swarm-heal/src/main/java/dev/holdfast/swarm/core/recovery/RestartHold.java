package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.Gossip;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.Workload;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.HoldReason;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import java.util.Optional;

/**
 * Holds a node that is isolated from the overlay networks until its agent has restarted Docker.
 * {@link RejoinGossipRule} implements the node's side. The two sides communicate only through their {@linkplain
 * Heartbeat.Healing reports}:
 *
 * <ol>
 *   <li>The node's agent sets {@code needsRestart}, and the node is drained. A node without tasks that Holdfast has
 *       already paused or drained (a <em>cordoned</em> node) skips this step. It simply stays cordoned while it is
 *       missing from the gossip, because a task on it would be unreachable.
 *   <li>Once the node's old tasks have ended, the manager lists the node in {@code clearedForRestart}.
 *   <li>The agent restarts Docker, and the hold ends when the node is back in the gossip.
 * </ol>
 *
 * <p>A restart does not help if no service uses an overlay network, or if a firewall blocks the node's gossip port.
 */
final class RestartHold {

    private RestartHold() {}

    static Optional<Hold> find(SwarmNode node, World world) {
        Hold hold;
        if (asksForDrain(node, world) && (node.isDrainedByHoldfast() || acceptsRequest(node, world))) {
            hold = Hold.drain(HoldReason.RESTART_NEEDED);
        } else if (isIdleOutsideGossip(node, world) && (isRestarting(node, world) || mayRestart(node, world))) {
            hold = Hold.pause(HoldReason.RESTART_NEEDED);
        } else {
            return Optional.empty();
        }
        return Optional.of(node.isCordoned() && node.isReady() ? hold.until(deadline(node, world)) : hold);
    }

    /**
     * Returns when the hold expires. The time allowed for the restart begins when the node's old tasks have stopped, or
     * when the wait for them has timed out.
     */
    private static Timestamp deadline(SwarmNode node, World world) {
        Timestamp heldSince = NodeLookup.unchangedSince(node, world);
        Timestamp lastContainer = world.transientState().seenWithContainers().getOrDefault(node.id(), heldSince);
        Timestamp endOfWait = heldSince.plus(Timing.WRITER_STOP);
        return Timestamp.later(heldSince, lastContainer.isBefore(endOfWait) ? lastContainer : endOfWait)
                .plus(Timing.STEP);
    }

    /** Returns whether the node is under this hold, and a restart of its Docker would not stop any task. */
    static boolean isCleared(SwarmNode node, World world) {
        // During a split-brain, a node that is Down on this side may be running tasks for the other.
        if (!node.isReady() && RivalLeaders.areReported(world)) {
            return false;
        }
        return find(node, world)
                        .filter(hold -> !hold.isExpired(world.now()) && hold.isInEffectOn(node))
                        .isPresent()
                && world.workload()
                        .filter(workload ->
                                StoppingTasks.deadline(node, workload, world).isEmpty())
                        .isPresent()
                && NodeLookup.dockerResponds(node, world);
    }

    /** Returns whether the hold depends on the gossip's members and on the state of the node's gossip port. */
    static boolean needsProbe(SwarmNode node, World world) {
        return !world.isOwnNode(node.id()) && (asksForDrain(node, world) || isIdleOutsideGossip(node, world));
    }

    private static boolean asksForDrain(SwarmNode node, World world) {
        if (world.isOwnNode(node.id())) {
            // Another manager has drained this node at this agent's request, so this agent must not activate it again.
            return node.isDrainedByHoldfast() && RejoinGossipRule.needsDrain(world);
        }
        // An agent can claim any node id, so it may ask only for the node at its own address.
        return NodeLookup.currentReport(node, world)
                .filter(report -> report.healing().needsRestart()
                        && report.healing().policy().repairsAutomatically())
                .filter(report -> world.peers().isAt(report.agent(), node.hostAddress()))
                .isPresent();
    }

    /** Returns whether this manager should grant the node's request for a drain now. */
    private static boolean acceptsRequest(SwarmNode node, World world) {
        // Each manager counts only its own drains, so the limit on attempts works only if the followers leave these
        // drains to the leader. The exception is the leader's own node, because no agent starts such a drain of its own
        // node (see asksForDrain).
        boolean isLeftToLeader = NodeLookup.isRemoteLeaderReporting(world)
                && !world.docker().lastLeaderId().equals(Optional.of(node.id()));
        // Restarting Docker on this manager also restarts its gossip, which could isolate the node again. So this
        // manager restarts first.
        boolean restartsFirst =
                Recovery.of(world).filter(Recovery::willRestartSoon).isPresent();
        return !isLeftToLeader && !restartsFirst && restartWouldHelp(node, world);
    }

    /**
     * Returns whether a restart of Docker could reconnect the node. A manager's request is checked against the gossip.
     * A worker's request has to be trusted, because only the worker can detect that its daemon has removed itself from
     * the gossip (see {@code Gossip.hasDroppedItself}).
     */
    private static boolean restartWouldHelp(SwarmNode node, World world) {
        return (!node.isManagerByRole() || world.gossip().membershipOf(node) == Gossip.Membership.MISSING)
                && world.workload().filter(Workload::usesOverlay).isPresent()
                && NodeLookup.dockerResponds(node, world);
    }

    /**
     * Returns whether the node is cordoned, has no tasks, and is missing from the gossip. A follower leaves this check
     * to the leader's agent if there is one, because the follower itself may be the isolated node.
     */
    private static boolean isIdleOutsideGossip(SwarmNode node, World world) {
        return node.isCordoned()
                && node.isReady()
                && !world.isOwnNode(node.id())
                && !NodeLookup.isRemoteLeaderReporting(world)
                && world.gossip().membershipOf(node) == Gossip.Membership.MISSING
                && world.workload()
                        .filter(Workload::usesOverlay)
                        .filter(workload ->
                                NodeLookup.keptTasks(node, workload).findAny().isEmpty())
                        .isPresent();
    }

    /**
     * Returns whether the node's agent has announced a restart of Docker. Its last report counts regardless of its age,
     * because an agent that runs in a container is down during the restart.
     */
    private static boolean isRestarting(SwarmNode node, World world) {
        return NodeLookup.agent(node, world)
                .flatMap(agent -> agent.report().healing().intent())
                .equals(Optional.of(Action.RESTART_DOCKER));
    }

    /**
     * Returns whether the node's agent is allowed to restart Docker, and its gossip port is not known to be blocked.
     */
    private static boolean mayRestart(SwarmNode node, World world) {
        boolean portIsBlocked = NodeLookup.gossipProbe(node, world)
                .flatMap(world.queryResults()::get)
                .filter(result -> !result.value() && result.wasUnchangedFor(Timing.GOSSIP_START))
                .isPresent();
        return !portIsBlocked
                && NodeLookup.currentReport(node, world)
                        .filter(report -> report.healing().policy().repairsAutomatically())
                        .isPresent();
    }
}
