package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.force.HealBlockers;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.DockerState;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;

/** Builds the {@link AgentReport} that this agent sends to its peers every second. */
public final class AgentReportFactory {

    private AgentReportFactory() {}

    /** Returns the report of an agent on which Swarm support is disabled. */
    public static AgentReport withoutSwarm(String agent, boolean master) {
        return new AgentReport(
                agent,
                master,
                null,
                0,
                "",
                "",
                "",
                "",
                StateVersion.INITIAL,
                false,
                null,
                null,
                AddressReport.EMPTY,
                null,
                null,
                null,
                ForceReport.EMPTY,
                0);
    }

    public static AgentReport create(String agent, World world) {
        Timed<DockerState.PollResult> poll = world.docker().lastPoll().orElse(null);
        SwarmSnapshot snapshot = world.docker().snapshot().orElse(null);
        // While Docker hangs, the last snapshot is stale and its state is not reported.
        SwarmSnapshot fresh = world.docker().isFresh(world.now()) ? snapshot : null;
        return new AgentReport(
                agent,
                world.responsibilities().isMaster(),
                fresh == null ? null : fresh.state(),
                poll == null || fresh == null
                        ? 0
                        : poll.receivedAt().since(poll.unchangedSince()).toMillis(),
                snapshot == null ? "" : snapshot.nodeId(),
                snapshot == null ? "" : snapshot.nodeAddress(),
                world.clusterId(),
                fresh == null ? "" : fresh.leader().map(Manager::id).orElse(""),
                world.stateVersion(),
                Gate.isObserveOnly(Action.FORCE, world),
                fresh == null || fresh.state() == SwarmState.HAS_LEADER
                        ? null
                        : world.successfulResult(new Query.ListTaskContainers())
                                .map(TaskContainer::serviceIds)
                                .orElse(null),
                world.history().announcedAction(world.now()).orElse(null),
                world.addressTracking().report(),
                world.successfulResult(new Query.ListTaskContainers())
                        .map(TaskContainer::dataByService)
                        .orElse(null),
                HealBlockers.findReasonToDelegate(world).orElse(null),
                world.persistentState().foreignForce().orElse(null),
                world.persistentState().lostManagers().forceReport(world),
                world.docker().is(SwarmState.NO_LEADER) ? LocalFacts.of(world).lastIndex() : 0);
    }
}
