package dev.holdfast.swarm.core.rejoin;

import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.NetworkAttachment;
import dev.holdfast.swarm.core.cluster.SwarmNode;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.quarantine.Decision;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Writers;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The steps that follow when {@link RejoinRule} has made this node leave its Swarm:
 * <ol>
 * <li>Stop the tasks that Docker has left running.
 * <li>Join again, under a new node id. A join that hangs is aborted and retried.
 * <li>Copy the old node's labels to the new node.
 * <li>Reconnect the standalone containers to their overlay networks.
 * <li>Record the end in the journal.
 * </ol>
 *
 * <p>The progress is derived from the journal and from Docker's state, so the procedure resumes after a crash of
 * the agent. An interrupted step is repeated if it is still needed.
 *
 * @param leaveEntry the journal entry of the leave
 * @param leave the leave operation, which carries the old node's identity and settings
 * @param steps the journal entries since the leave
 */
public record RejoinProcedure(World world, ActionHistory.Entry leaveEntry, Operation.Leave leave, ActionHistory steps) {
    /** Time for Docker to complete a leave or a join, which continues even after the API call has timed out. */
    private static final Duration DOCKER_TIMEOUT = Duration.ofMinutes(2);
    /**
     * For this long after the leave, the node joins only through agents that have the newest Raft state known at the
     * time of the leave, or a later one. The restriction expires because that state may no longer exist, or the report
     * may have been false.
     */
    private static final Duration NEWEST_STATE_ONLY_PERIOD = Duration.ofMinutes(10);
    /**
     * Docker removes the old tasks' overlay networks two seconds after it has stopped those tasks ({@code
     * controller.Shutdown} in Moby). New tasks would keep such a network, and no other node would learn their addresses.
     */
    private static final Duration NETWORK_REMOVAL_TIME = Duration.ofSeconds(4);

    /** Attempts to copy the labels, or to reconnect a container. With their backoff, they outlast a leader election. */
    private static final int MAX_ATTEMPTS = 5;

    /** The first attempts to reconnect a container ask for its fixed address. A refusal takes 20 seconds. */
    private static final int MAX_FIXED_ADDRESS_ATTEMPTS = 2;

    /**
     * How long a container with a fixed address waits for {@link RemoveOldNodeRule}. Swarm releases the addresses of a
     * node's containers only when it removes the node ({@code orphanNodeTasks} in SwarmKit).
     */
    private static final Duration OLD_NODE_REMOVAL_TIME = Duration.ofMinutes(2);

    /** Returns the rejoin that has begun and not ended, if there is one. */
    public static Optional<RejoinProcedure> findInProgress(World world) {
        ActionHistory.Entry leaveEntry =
                world.history().lastExecuted(Action.LEAVE).orElse(null);
        if (leaveEntry == null) {
            return Optional.empty();
        }
        ActionHistory steps = world.history().after(leaveEntry);
        if (steps.lastExecuted(Action.END_REJOIN).isPresent()) {
            return Optional.empty();
        }
        return Optional.of(new RejoinProcedure(world, leaveEntry, (Operation.Leave) leaveEntry.operation(), steps));
    }

    /** Returns the epoch that the node is waiting for, or 0 once it has stopped waiting. */
    public long minEpochToJoin() {
        return acceptsOlderState() ? 0 : leave.epoch();
    }

    /** Returns whether the node has waited long enough for the newest Raft state, and may join a side without it. */
    private boolean acceptsOlderState() {
        return leaveEntry.endedAt().hasReachedAge(NEWEST_STATE_ONLY_PERIOD, world.now());
    }

    /** Returns the next step, which follows from Docker's current state and the steps in the journal. */
    Plan nextStep(SwarmSnapshot snapshot) {
        SwarmState state = snapshot.state();
        if (state == SwarmState.INACTIVE) {
            return planJoin();
        }
        boolean surelyLeft =
                leaveEntry.succeeded() || steps.lastExecuted(Action.JOIN).isPresent();
        // A broken daemon may report no node id, so only the journal shows whether it has left.
        boolean hasOldNodeId = snapshot.isOwnNode(leave.formerNode().id());
        if (hasOldNodeId || (state == SwarmState.BROKEN && !surelyLeft)) {
            // Docker may still be completing the leave, so this step must not run at once. gracePeriod() delays it,
            // because it delays every EndRejoin before the label step, which a node that never left has not reached.
            return step(new Operation.EndRejoin(), "the node never left the Swarm");
        }
        if (surelyLeft && (state == SwarmState.BROKEN || state == SwarmState.STARTING)) {
            // Docker keeps trying to join after the API call has returned. If it gives up, it stays in this state until
            // the join is aborted. The abort has a grace period, so that a slow join can still succeed.
            return step(new Operation.AbortJoin(), "Docker did not complete the join");
        }
        return planStepAfterJoin(snapshot);
    }

    private Plan planStepAfterJoin(SwarmSnapshot snapshot) {
        SwarmState state = snapshot.state();
        boolean hasJoined = snapshot.nodeId().isPresent();
        if (hasJoined && state == SwarmState.HAS_LEADER && !isLabelStepDone()) {
            return step(new Operation.Label(snapshot.nodeId().get(), findLabelSource(snapshot)));
        }
        NetworkAttachment pending = findPendingAttachment().orElse(null);
        if (pending != null && (state == SwarmState.HAS_LEADER || state == SwarmState.WORKER)) {
            return planAttach(pending, snapshot);
        }

        if (pending == null && hasJoined) {
            return step(new Operation.EndRejoin(), "the node has rejoined");
        }
        return new Plan.Wait(Reason.REJOINING, "waiting for Docker to leave or join", world.now());
    }

    /**
     * Returns the id of the node whose labels to copy. After a forced recovery from a Raft state that predates the
     * former node, the Swarm lists this host only under an even earlier id.
     */
    private String findLabelSource(SwarmSnapshot snapshot) {
        String formerId = leave.formerNode().id();
        SwarmNode self = snapshot.self().orElse(null);
        if (self == null || snapshot.node(formerId).isPresent()) {
            return formerId;
        }
        return snapshot.nodes().stream()
                .filter(node -> !node.equals(self) && node.isOnSameHostAs(self))
                .filter(node -> node.isManagerByRole() && !node.isReady())
                .max(Comparator.comparingLong(SwarmNode::version))
                .map(SwarmNode::id)
                .orElse(formerId);
    }

    /**
     * Returns the next container to reconnect. The attempts are limited, because the container may be gone by now.
     * Containers with a fixed address come last, because they may have to wait.
     */
    private Optional<NetworkAttachment> findPendingAttachment() {
        return leave.setup().attachments().stream()
                .filter(attachment -> !isDone(attemptsToAttach(attachment)))
                .min(Comparator.comparing(
                        attachment -> !attachment.fixedAddresses().isEmpty()));
    }

    private List<ActionHistory.Entry> attemptsToAttach(NetworkAttachment attachment) {
        return completedAttempts(Action.ATTACH)
                .filter(entry -> entry.operation().hasSameTarget(new Operation.Attach(attachment)))
                .toList();
    }

    private Plan planAttach(NetworkAttachment saved, SwarmSnapshot snapshot) {
        Timestamp giveUpAt =
                steps.lastExecuted(Action.JOIN).orElse(leaveEntry).endedAt().plus(OLD_NODE_REMOVAL_TIME);
        // A worker cannot list the nodes.
        boolean oldNodeMayExist =
                !world.hasLeader() || snapshot.node(findLabelSource(snapshot)).isPresent();
        boolean mustLeaveAgain = world.quarantine()
                .decision()
                .filter(decision ->
                        snapshot.nodeId().filter(decision.leavers()::contains).isPresent())
                .isPresent();
        if (!saved.fixedAddresses().isEmpty()
                && oldNodeMayExist
                && !mustLeaveAgain
                && world.now().isBefore(giveUpAt)) {
            return new Plan.Wait(
                    Reason.REJOINING,
                    "the old node entry still holds the IP address of " + saved.container(),
                    giveUpAt);
        }
        // Another address is better than none, because the container's name resolves again.
        NetworkAttachment attachment =
                attemptsToAttach(saved).size() < MAX_FIXED_ADDRESS_ATTEMPTS ? saved : saved.withoutFixedAddresses();
        return step(
                new Operation.Attach(attachment),
                "docker network connect " + saved.network() + " " + saved.container());
    }

    /**
     * Returns the delay before a step. Only the two steps that give up on something are delayed. One aborts the join.
     * The other ends the procedure without copying the labels, which requires a leader that a new manager may not see
     * at once. {@link #nextStep} also relies on this second delay when the node seems never to have left.
     */
    Duration gracePeriod(Operation operation) {
        boolean givesUp = operation instanceof Operation.AbortJoin
                || (operation instanceof Operation.EndRejoin && !isLabelStepDone());
        return givesUp ? DOCKER_TIMEOUT : Duration.ZERO;
    }

    private boolean isLabelStepDone() {
        return isDone(completedAttempts(Action.LABEL).toList());
    }

    private static boolean isDone(List<ActionHistory.Entry> attempts) {
        return attempts.size() >= MAX_ATTEMPTS || attempts.stream().anyMatch(ActionHistory.Entry::succeeded);
    }

    private Stream<ActionHistory.Entry> completedAttempts(Action action) {
        return steps.executed(action).stream().filter(ActionHistory.Entry::wasAnswered);
    }

    private Plan planJoin() {
        boolean hasPeerChannel = world.peers().memberCount() != 0;
        if (!hasPeerChannel) {
            return new Plan.Refuse(
                    Reason.PEER_CHANNEL_MISSING, "this node has left the Swarm and cannot ask which manager to join");
        }
        // While an old task still runs, its replacement would start beside it on the same volume. A writer's task may
        // also be left over from an even earlier node id of this host.
        Writers writers = Writers.of(world);
        Optional<TaskContainer> oldTask = world.containers().stream()
                .filter(task -> task.nodeId().equals(leave.formerNode().id()) || writers.isWriter(task.serviceId()))
                .findFirst();
        if (oldTask.isPresent()) {
            return planStop(oldTask.get());
        }
        if (leaveEntry.endedAt().isYoungerThan(NETWORK_REMOVAL_TIME, world.now())) {
            return new Plan.Wait(
                    Reason.REJOINING,
                    "Docker is removing the old overlay networks",
                    leaveEntry.endedAt().plus(NETWORK_REMOVAL_TIME));
        }
        return switch (RejoinRule.chooseAdvertiseAddress(world, leave.formerNode())) {
            case AdvertiseAddress.Unusable address -> RejoinRule.refuseUnusableAddress(address);
            case AdvertiseAddress.Usable(InetAddress address) ->
                step(new Operation.Join(leave.formerNode(), leave.setup().addresses(), address, agentsToJoinThrough()));
        };
    }

    /**
     * Stops a task that Docker has left running, as it does when a broken node leaves the Swarm.
     */
    private Plan planStop(TaskContainer task) {
        Operation stop = new Operation.StopContainer(task.containerId());
        boolean wasTried = completedAttempts(Action.STOP_CONTAINER)
                .anyMatch(entry -> entry.operation().equals(stop));
        Plan refusal = new Plan.Refuse(
                Reason.JOIN_AWAITS_OLD_TASKS, "if the task keeps running, run sudo docker stop " + task.containerId());
        if (wasTried) {
            // The stop is attempted only once. A task that is still listed afterwards is left to the operator.
            return refusal;
        }
        if (agentsToJoinThrough().isEmpty()) {
            // There is no Swarm to join yet, so the task may as well keep serving its clients.
            return refusal;
        }
        return new Plan.Act(stop, Reason.JOIN_AWAITS_OLD_TASKS, RequiredPolicy.ANY, task.service());
    }

    /**
     * Returns the agents to ask for readmission, in order of preference. Their Raft states are compared by epoch, which
     * is the number of forced recoveries.
     */
    private List<String> agentsToJoinThrough() {
        LeaderReports peersWithLeader = LeaderReports.of(world, leave.formerNode());
        Optional<Decision> decision = world.quarantine().decision();
        if (decision.isPresent()) {
            return peersWithLeader.toJoin(decision.get()).reports().stream()
                    .map(Heartbeat::agent)
                    .toList();
        }
        long targetEpoch = leave.epoch();
        long ownEpochBeforeLeave = leave.formerNode().epoch();
        List<String> agents = new ArrayList<>();
        for (Heartbeat report : peersWithLeader.reports()) {
            long epoch = report.stateVersion().epoch();
            // An older Raft state qualifies only with several managers. A single manager with an older state is about
            // to leave and rejoin itself, but would stay if this node joined and made it a quorum.
            boolean isFallback =
                    acceptsOlderState() && epoch >= ownEpochBeforeLeave && peersWithLeader.hasSeveralManagers(report);
            boolean hasNewestState = epoch >= targetEpoch;
            if (hasNewestState || isFallback) {
                agents.add(report.agent());
            }
        }
        if (acceptsOlderState()) {
            // Try the agents round-robin, so that one agent with wrong replies cannot keep this node out.
            findLastTriedAgent().ifPresent(tried -> rotateToEnd(agents, tried));
        }
        return List.copyOf(agents);
    }

    private Optional<String> findLastTriedAgent() {
        return steps.lastExecuted(Action.JOIN)
                .map(entry -> (Operation.Join) entry.operation())
                .flatMap(join -> join.agents().stream().findFirst());
    }

    /** Rotates the list so that the given agent, if present, comes last. */
    private static void rotateToEnd(List<String> agents, String agent) {
        Collections.rotate(agents, -(agents.indexOf(agent) + 1));
    }

    private static Plan step(Operation operation) {
        return new Plan.Act(operation, Reason.REJOINING, RequiredPolicy.ANY);
    }

    private static Plan step(Operation operation, String detail) {
        return new Plan.Act(operation, Reason.REJOINING, RequiredPolicy.ANY, detail);
    }
}
