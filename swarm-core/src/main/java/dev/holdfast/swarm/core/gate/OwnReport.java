package dev.holdfast.swarm.core.gate;

import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.cluster.TaskContainer;
import dev.holdfast.swarm.core.force.Obstacles;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Engine;
import dev.holdfast.swarm.core.world.LocalFacts;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;

/** Builds the {@link AgentReport} that this agent sends to its peers every second. */
public final class OwnReport {

    private OwnReport() {}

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
                StateVersion.NONE,
                false,
                null,
                null,
                Serving.NONE,
                null,
                null,
                null,
                ForceNews.NONE,
                0);
    }

    public static AgentReport of(String agent, World world) {
        Timed<Engine.Reading> poll = world.engine().poll();
        SwarmSnapshot snapshot = world.engine().snapshot();
        // While Docker hangs, the last snapshot is stale and its state is not reported.
        SwarmSnapshot fresh = world.engine().isFresh(world.now()) ? snapshot : null;
        return new AgentReport(
                agent,
                world.role().isMaster(),
                fresh == null ? null : fresh.state(),
                poll == null || fresh == null
                        ? 0
                        : poll.seen().since(poll.since()).toMillis(),
                snapshot == null ? "" : snapshot.nodeId(),
                snapshot == null ? "" : snapshot.nodeAddress(),
                world.clusterId(),
                fresh == null ? "" : fresh.leader().map(Manager::id).orElse(""),
                world.version(),
                Gate.onlyObserves(Action.FORCE, world),
                fresh == null || fresh.state() == SwarmState.HAS_LEADER
                        ? null
                        : world.value(new Question.Containers())
                                .map(TaskContainer::runningServices)
                                .orElse(null),
                world.history().intent(world.now()),
                world.following().report(),
                world.value(new Question.Containers())
                        .map(TaskContainer::dataByService)
                        .orElse(null),
                Obstacles.first(world),
                world.memory().foreignForce(),
                world.memory().absence().news(world),
                world.engine().is(SwarmState.NO_LEADER) ? LocalFacts.of(world).lastIndex() : 0);
    }
}
