package dev.holdfast.swarm.core.recovery;

import dev.holdfast.swarm.core.cluster.StandaloneContainer;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Returns the standalone containers (those outside any service) to the state that they had before this agent
 * restarted Docker.
 *
 * <p>A restart can change them in both directions. The daemon tries only once to start a container, often before
 * its overlay network exists. It also starts a stopped container with the restart policy {@code always}, which
 * may take the port or the volume of the service that has replaced it.
 */
public final class RestoreContainersRule implements Rule {
    /**
     * A container that starts or stops within this time after a restart is assumed to do so because of the restart.
     */
    private static final Duration RESTORE_WINDOW = Duration.ofMinutes(3);

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(3);

    @Override
    public Plan decide(World world) {
        Map<String, StandaloneContainer> before = statesBeforeRestart(world);
        List<Plan.Act> actions = new ArrayList<>();
        for (StandaloneContainer current :
                world.successfulResult(new Query.ListStandaloneContainers()).orElse(List.of())) {
            StandaloneContainer previous = before.get(current.id());
            if (previous == null || previous.running() == current.running()) {
                continue;
            }
            if (current.running()) {
                // Stops come first, because the container may occupy a service's port or volume.
                actions.addFirst(new Plan.Act(
                        new Operation.StopContainer(current.id()), Reason.CHANGED_BY_RESTART, current.name()));
            } else if (current.startedAt().equals(previous.startedAt()) && !Recovery.isInProgress(world)) {
                // An unchanged start time shows that the container has not run since the restart; otherwise it was
                // stopped on purpose or has exited. A start can block for 20 s, so the node's recovery finishes first.
                actions.addLast(new Plan.Act(
                        new Operation.StartContainer(current.id()), Reason.CHANGED_BY_RESTART, current.name()));
            }
        }
        return Rule.firstWithinLimit(actions, world);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (statesBeforeRestart(world).isEmpty()) {
            return List.of();
        }
        return List.of(new PollRequest(new Query.ListStandaloneContainers(), POLL_INTERVAL));
    }

    /** Returns the state that the containers had before a recent restart, by id. Restored containers are left out. */
    private static Map<String, StandaloneContainer> statesBeforeRestart(World world) {
        Map<String, StandaloneContainer> before = new HashMap<>();
        for (ActionHistory.Entry entry : world.history().entries()) {
            if (entry.operation() instanceof Operation.RestartDocker restart && mayHaveRestarted(entry, world)) {
                // After several restarts, the state before the first one counts.
                restart.containers().forEach(container -> before.putIfAbsent(container.id(), container));
            } else if (entry.result() == Result.SUCCESS && entry.act().reason() == Reason.CHANGED_BY_RESTART) {
                // This rule has restored the container, whose id is the action's subject.
                before.remove(entry.act().subject());
            }
        }
        return before;
    }

    /**
     * Returns whether the journal entry may have restarted the daemon recently. If the command failed and the daemon
     * kept running, any change of a container is intentional.
     */
    private static boolean mayHaveRestarted(ActionHistory.Entry restart, World world) {
        Optional<Timed<DockerState.PollResult>> poll = world.docker().lastPoll();
        boolean isRecent = restart.wasExecuted() && restart.endedAt().isYoungerThan(RESTORE_WINDOW, world.now());
        if (poll.isEmpty() || !isRecent) {
            return false;
        }
        boolean dockerStateChanged = restart.startedAt().isBefore(poll.get().unchangedSince());
        return restart.result() != Result.FAILURE || dockerStateChanged;
    }
}
