package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.RequiredPolicy;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.world.Rule;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/**
 * Resets Docker's stalled TCP connections to a manager as soon as that manager accepts new connections.
 *
 * <p>During a network partition, TCP doubles its retransmission timeout up to two minutes. Docker has been observed to
 * keep using such a connection for Raft, so a host stays out of the Swarm long after its link is back. After a reset
 * Docker reconnects at once, and Raft resends what was lost.
 */
final class ReconnectRule implements Rule {

    private static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** Poll interval on a worker, or while the leader reaches every manager, unless a connection is stalled. */
    private static final Duration IDLE_POLL_INTERVAL = Duration.ofSeconds(9);

    /** Minimum time between two resets of the connections to the same manager. */
    private static final Duration RESET_COOLDOWN = Duration.ofSeconds(30);

    @Override
    public Plan decide(World world) {
        List<Plan.Act> actions = new ArrayList<>();
        for (Manager manager : findStalledManagers(world)) {
            Operation.Reconnect reconnect =
                    new Operation.Reconnect(manager.endpoint().orElseThrow());
            boolean justReset = world.history().executed(Action.RECONNECT).stream()
                    .anyMatch(entry -> entry.operation().hasSameTarget(reconnect)
                            && entry.endedAt().isYoungerThan(RESET_COOLDOWN, world.now()));
            boolean acceptsConnections =
                    world.result(new Query.ProbeTcpPort(reconnect.manager())).orElse(false);
            if (!justReset && acceptsConnections && !areBothIsolatedFromLeader(manager, world)) {
                actions.add(new Plan.Act(
                        reconnect, Reason.CONNECTION_STALLED, RequiredPolicy.AT_LEAST_MANUAL, manager.hostname()));
            }
        }
        return Rule.firstWithinLimit(actions, world);
    }

    @Override
    public List<PollRequest> pollRequests(World world) {
        if (world.managers().isEmpty()) {
            return List.of();
        }
        List<PollRequest> requests = new ArrayList<>();
        for (Manager manager : findStalledManagers(world)) {
            requests.add(
                    new PollRequest(new Query.ProbeTcpPort(manager.endpoint().orElseThrow()), POLL_INTERVAL));
        }
        boolean idle = requests.isEmpty()
                && (world.docker().is(SwarmState.WORKER)
                        || world.managers().stream().allMatch(Manager::isReachable));
        requests.add(new PollRequest(new Query.FindStalledConnections(), idle ? IDLE_POLL_INTERVAL : POLL_INTERVAL));
        return List.copyOf(requests);
    }

    private static List<Manager> findStalledManagers(World world) {
        Set<Endpoint> stalled = world.result(new Query.FindStalledConnections()).orElse(Set.of());
        if (stalled.isEmpty()) {
            return List.of();
        }
        return world.managers().stream()
                .filter(manager -> manager.endpoint().filter(stalled::contains).isPresent())
                .toList();
    }

    /**
     * Returns whether both this node and the given manager lack a leader while another host has one, as after a forced
     * recovery on that host. Both should reach the leader first. If they connected to each other, they would only start
     * elections, which delay their return and could give the old Raft state a leader.
     */
    private static boolean areBothIsolatedFromLeader(Manager manager, World world) {
        List<Heartbeat> reports = world.clusterReports(SwarmSnapshot.MAX_AGE);
        return !world.hasLeader()
                && reports.stream().anyMatch(Heartbeat::seesLeader)
                && reports.stream().anyMatch(report -> report.isFromNode(manager.id()) && report.runsWithoutLeader());
    }
}
