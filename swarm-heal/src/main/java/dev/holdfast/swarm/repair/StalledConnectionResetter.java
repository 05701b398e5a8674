package dev.holdfast.swarm.repair;

import dev.holdfast.swarm.api.Peers;
import dev.holdfast.swarm.core.cluster.ApiReply;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.probe.ManagerProbe;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;

/**
 * Resets the engine's stalled connections to a manager as soon as that manager accepts new ones.
 *
 * <p>During a partition, TCP doubles the time between its retries, up to two minutes. Raft keeps such a connection, so a host stays out of the Swarm
 * long after its link is back. After a reset the engine connects again at once, and raft repeats what was lost.
 */
public final class StalledConnectionResetter {
    /** How often {@link #run} should be called. */
    public static final Duration EVERY = Duration.ofSeconds(2);

    /** The least time between two resets for one manager. */
    static final Duration PAUSE = Duration.ofSeconds(30);

    /** The limit per hour for one manager. A link that stalls more often needs a person. */
    static final int MAX_RESETS_PER_HOUR = 20;

    /** The TCP connections of this host. */
    public interface Connections {
        /** Whether a connection to the manager has retransmitted the same data several times. */
        boolean isStalled(Endpoint manager);

        /** Resets the stalled connections to the manager, and no others. */
        ApiReply<String> reset(Endpoint manager);
    }

    private record Reset(Endpoint manager, long atNanos) {}

    private final Connections connections;
    private final ManagerProbe probe;
    private final Peers peers;
    private final Journal journal;
    private final HealClock clock;
    private final Supplier<HealMode> policy;
    private final List<Reset> lastHour = new ArrayList<>();

    public StalledConnectionResetter(
            Connections connections,
            ManagerProbe probe,
            Peers peers,
            Journal journal,
            HealClock clock,
            Supplier<HealMode> policy) {
        this.connections = connections;
        this.probe = probe;
        this.peers = peers;
        this.journal = journal;
        this.clock = clock;
        this.policy = policy;
    }

    /** Checks each manager once. Not for the healer's thread, whose calls to the engine hang during such a stall. */
    public void run(List<Manager> managers, boolean hasLeader) {
        lastHour.removeIf(
                reset -> clock.nanos() - reset.atNanos() > Duration.ofHours(1).toNanos());
        for (Manager manager : managers) {
            Endpoint endpoint = manager.endpoint();
            if (endpoint != null
                    && isWithinLimits(endpoint)
                    && connections.isStalled(endpoint)
                    && probe.answers(endpoint)
                    && (hasLeader || !isLeftOutToo(manager, managers))) {
                lastHour.add(new Reset(endpoint, clock.nanos()));
                boolean observing = policy.get() == HealMode.OBSERVE;
                Plan.Act act = new Plan.Act(
                        Action.RECONNECT,
                        endpoint.toString(),
                        Reason.CONNECTION_STALLED,
                        manager.hostname(),
                        observing);
                journal.performOrLog("connections", act, () -> connections.reset(endpoint));
            }
        }
    }

    /**
     * Whether that manager has no leader although a third one has. Managers that a force left out should reach the leader first. Among themselves
     * they only start elections, which delay their return and could give the old copy a leader.
     */
    private boolean isLeftOutToo(Manager manager, List<Manager> managers) {
        List<AgentReport> reports = peers.heardWithin(SwarmSnapshot.MAX_AGE, clock.nanos()).stream()
                .filter(report -> managers.stream().map(Manager::id).anyMatch(report.nodeId()::equals))
                .toList();
        return reports.stream().anyMatch(report -> report.state() == SwarmState.HAS_LEADER)
                && reports.stream()
                        .anyMatch(report -> report.nodeId().equals(manager.id()) && report.runsWithoutLeader());
    }

    private boolean isWithinLimits(Endpoint manager) {
        List<Reset> resets = lastHour.stream()
                .filter(reset -> reset.manager().equals(manager))
                .toList();
        return resets.isEmpty()
                || (resets.size() < MAX_RESETS_PER_HOUR
                        && clock.nanos() - resets.getLast().atNanos() >= PAUSE.toNanos());
    }
}
