package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;

/**
 * Resets the engine's stalled connections to a manager as soon as that manager accepts new ones.
 *
 * <p>During a partition, TCP doubles the time between its retries, up to two minutes. Raft keeps such a connection, so
 * a host stays out of the Swarm long after its link is back. After a reset the engine connects again at once, and raft
 * repeats what was lost.
 */
final class Reconnect implements Rule {

    private static final Duration EVERY = Duration.ofSeconds(2);

    /** While the leader reaches every manager. */
    private static final Duration QUIET = Duration.ofSeconds(9);

    /** Time for the new connection to prove itself. */
    private static final Duration PAUSE = Duration.ofSeconds(30);

    @Override
    public Plan decide(World world) {
        List<Plan.Act> wishes = new ArrayList<>();
        for (Manager manager : stalled(world)) {
            Call.Reconnect call = new Call.Reconnect(Objects.requireNonNull(manager.endpoint()));
            boolean justReset = world.history().of(Action.RECONNECT).stream()
                    .anyMatch(
                            entry -> entry.call().sameAs(call) && entry.ended().isWithin(PAUSE, world.now()));
            if (!justReset
                    && world.answer(new Question.Connect(call.manager())).orElse(false)
                    && !isLeftOutToo(manager, world)) {
                wishes.add(new Plan.Act(call, Reason.CONNECTION_STALLED, manager.hostname()));
            }
        }
        return Rule.firstWithinLimit(wishes, world);
    }

    @Override
    public List<Need> needs(World world) {
        if (world.managers().isEmpty()) {
            return List.of();
        }
        List<Need> needs = new ArrayList<>();
        stalled(world)
                .forEach(manager ->
                        needs.add(new Need(new Question.Connect(Objects.requireNonNull(manager.endpoint())), EVERY)));
        boolean quiet = needs.isEmpty()
                && (world.engine().is(SwarmState.WORKER)
                        || world.managers().stream().allMatch(Manager::isReached));
        needs.add(new Need(new Question.Stalled(), quiet ? QUIET : EVERY));
        return List.copyOf(needs);
    }

    private static List<Manager> stalled(World world) {
        Set<Endpoint> stalled = world.answer(new Question.Stalled()).orElse(Set.of());
        return stalled.isEmpty()
                ? List.of()
                : world.managers().stream()
                        .filter(manager -> manager.endpoint() != null && stalled.contains(manager.endpoint()))
                        .toList();
    }

    /**
     * Managers that a force left out should reach the leader first. Among themselves they only start elections, which
     * delay their return and could give the old copy a leader.
     */
    private static boolean isLeftOutToo(Manager manager, World world) {
        List<AgentReport> reports = world.agents(SwarmSnapshot.MAX_AGE);
        return !world.hasLeader()
                && reports.stream().anyMatch(AgentReport::seesLeader)
                && reports.stream()
                        .anyMatch(report -> report.nodeId().equals(manager.id()) && report.runsWithoutLeader());
    }
}
