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
 * Resets Docker's stalled TCP connections to a manager as soon as that manager accepts new connections.
 *
 * <p>During a network partition, TCP doubles its retransmission timeout up to two minutes. Raft keeps such a
 * connection, so a host stays out of the Swarm long after its link is back. After a reset Docker reconnects at
 * once, and Raft resends what was lost.
 */
final class Reconnect implements Rule {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** Poll interval on a worker, or while the leader reaches every manager, unless a connection is stalled. */
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(9);

    /** Minimum time between two resets of the connections to the same manager. */
    private static final Duration RESET_COOLDOWN = Duration.ofSeconds(30);

    @Override
    public Plan decide(World world) {
        List<Plan.Act> actions = new ArrayList<>();
        for (Manager manager : findStalledManagers(world)) {
            Call.Reconnect reconnect = new Call.Reconnect(Objects.requireNonNull(manager.endpoint()));
            boolean justReset = world.history().of(Action.RECONNECT).stream()
                    .anyMatch(entry ->
                            entry.call().sameAs(reconnect) && entry.ended().isWithin(RESET_COOLDOWN, world.now()));
            boolean acceptsConnections =
                    world.answer(new Question.Connect(reconnect.manager())).orElse(false);
            if (!justReset && acceptsConnections && !areBothCutOffFromLeader(manager, world)) {
                actions.add(new Plan.Act(reconnect, Reason.CONNECTION_STALLED, manager.hostname()));
            }
        }
        return Rule.firstWithinLimit(actions, world);
    }

    @Override
    public List<Need> needs(World world) {
        if (world.managers().isEmpty()) {
            return List.of();
        }
        List<Need> requests = new ArrayList<>();
        for (Manager manager : findStalledManagers(world)) {
            requests.add(new Need(new Question.Connect(Objects.requireNonNull(manager.endpoint())), POLL_INTERVAL));
        }
        boolean idle = requests.isEmpty()
                && (world.engine().is(SwarmState.WORKER)
                        || world.managers().stream().allMatch(Manager::isReached));
        requests.add(new Need(new Question.Stalled(), idle ? IDLE_POLL_INTERVAL : POLL_INTERVAL));
        return List.copyOf(requests);
    }

    private static List<Manager> findStalledManagers(World world) {
        Set<Endpoint> stalled = world.answer(new Question.Stalled()).orElse(Set.of());
        if (stalled.isEmpty()) {
            return List.of();
        }
        return world.managers().stream()
                .filter(manager -> manager.endpoint() != null && stalled.contains(manager.endpoint()))
                .toList();
    }

    /**
     * Returns whether both this node and the given manager lack a leader while another host has one, as after
     * {@code docker swarm init --force-new-cluster} on that host. Both should reach the leader first. Between
     * themselves they only start elections, which delay their return and could give the old Raft state a leader.
     */
    private static boolean areBothCutOffFromLeader(Manager manager, World world) {
        List<AgentReport> reports = world.agents(SwarmSnapshot.MAX_AGE);
        return !world.hasLeader()
                && reports.stream().anyMatch(AgentReport::seesLeader)
                && reports.stream()
                        .anyMatch(report -> report.nodeId().equals(manager.id()) && report.runsWithoutLeader());
    }
}
