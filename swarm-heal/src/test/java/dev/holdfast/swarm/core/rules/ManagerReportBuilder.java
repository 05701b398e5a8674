package dev.holdfast.swarm.core.rules;

import dev.holdfast.swarm.core.WorldBuilder;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.config.RecoveryPolicy;
import dev.holdfast.swarm.core.peer.AddressReport;
import dev.holdfast.swarm.core.peer.ForceReport;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import java.util.Optional;
import java.util.Set;

/**
 * Builds the {@link Heartbeat} that another manager's agent sends, for tests. Host number N has the agent name aN,
 * the node id mN and the address 10.0.0.N. By default its manager has no leader, and no new cluster has ever been
 * forced.
 */
public final class ManagerReportBuilder {
    private static final long RAFT_INDEX = 10;

    private final int hostNumber;
    private String agent;
    private Optional<String> leaderId = Optional.empty();
    private long epoch;
    private Optional<Long> lastLogIndex = Optional.empty();
    private ForceReport forces = ForceReport.EMPTY;
    private Set<String> clearedForRestart = Set.of();
    private Set<String> activatedWorkers = Set.of();

    public ManagerReportBuilder(int hostNumber) {
        this.hostNumber = hostNumber;
        this.agent = "a" + hostNumber;
    }

    public ManagerReportBuilder agent(String agent) {
        this.agent = agent;
        return this;
    }

    public ManagerReportBuilder leader(String nodeId) {
        this.leaderId = Optional.of(nodeId);
        return this;
    }

    /** Sets the number of forced recoveries, by any host, in the history of the manager's Raft state. */
    public ManagerReportBuilder epoch(long epoch) {
        this.epoch = epoch;
        return this;
    }

    ManagerReportBuilder lastLogIndex(long lastLogIndex) {
        this.lastLogIndex = Optional.of(lastLogIndex);
        return this;
    }

    /** Sets when this agent itself last forced a new cluster. */
    public ManagerReportBuilder forcedSecondsAgo(int seconds) {
        this.forces = new ForceReport(Optional.of(seconds), /* recovering= */ true, Optional.empty());
        return this;
    }

    ManagerReportBuilder quarantine(Quarantine.Phase phase) {
        this.forces = new ForceReport(forces.secondsSinceForce(), forces.recovering(), Optional.of(phase));
        return this;
    }

    public ManagerReportBuilder clearsForRestart(String nodeId) {
        this.clearedForRestart = Set.of(nodeId);
        return this;
    }

    ManagerReportBuilder activatedWorker(String nodeId) {
        this.activatedWorkers = Set.of(nodeId);
        return this;
    }

    public Heartbeat build() {
        SwarmState state = leaderId.isPresent() ? SwarmState.HAS_LEADER : SwarmState.NO_LEADER;
        Heartbeat.SwarmStatus swarm = new Heartbeat.SwarmStatus(
                Optional.of(state),
                /* stateMillis= */ 0,
                Optional.of("m" + hostNumber),
                Optional.of("10.0.0." + hostNumber),
                Optional.of(WorldBuilder.CLUSTER.id()),
                leaderId,
                new StateVersion(epoch, RAFT_INDEX),
                lastLogIndex);
        Heartbeat.Healing healing = new Heartbeat.Healing(
                RecoveryPolicy.GUARDED,
                /* intent= */ Optional.empty(),
                /* blocker= */ Optional.empty(),
                /* foreignForce= */ Optional.empty(),
                forces,
                clearedForRestart,
                /* needsRestart= */ false,
                Optional.of(activatedWorkers));
        return new Heartbeat(
                agent, /* master= */ false, swarm, Heartbeat.Containers.EMPTY, healing, AddressReport.EMPTY);
    }
}
