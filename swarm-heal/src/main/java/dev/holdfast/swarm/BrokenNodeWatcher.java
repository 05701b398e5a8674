package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.core.cluster.AdvertiseAddress;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.Manager;
import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.ForceResult;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Gathers the input for a {@link BrokenNodeDiagnosis}, and logs each new diagnosis. Healer thread only. */
final class BrokenNodeWatcher {

    /** After a force, an engine can look like a worker for most of a minute before it leads. */
    private static final Duration FORCE_SETTLE_TIME = Duration.ofMinutes(2);

    /** A node that starts allocates a new file for raft's log. */
    private static final long RAFT_FILE_BYTES = 64_000_000;

    private final HealDependencies dependencies;
    private final EngineWatcher engine;
    private final RestoredBackupDetector backupDetector;
    private @Nullable BrokenNodeDiagnosis latest;

    BrokenNodeWatcher(HealDependencies dependencies, EngineWatcher engine, StateFolder folder) {
        this.backupDetector = new RestoredBackupDetector(dependencies.gateway(), engine, folder);
        this.dependencies = dependencies;
        this.engine = engine;
    }

    /** {@return the current diagnosis, or null} */
    @Nullable
    BrokenNodeDiagnosis latest() {
        return latest;
    }

    /**
     * Updates the diagnosis after a poll.
     *
     * @param vips addresses that move between hosts
     * @param attempts forces so far
     */
    void polled(SwarmSnapshot snapshot, Set<InetAddress> vips, ForceAttempts attempts) {
        backupDetector.saveLastIndex(snapshot);
        BrokenNodeDiagnosis before = latest;
        BrokenNodeDiagnosis now = BrokenNodeDiagnosis.of(snapshot, nodeFacts(snapshot, vips, attempts));
        latest = now;
        if (now == null) {
            return;
        }
        if (before == null || !now.steps().equals(before.steps())) {
            LOG.warn("Swarm: {} [{}]; to fix it: {}", now.text(), now.reason().label(), String.join("; ", now.steps()));
        }
    }

    private BrokenNodeDiagnosis.NodeFacts nodeFacts(
            SwarmSnapshot snapshot, Set<InetAddress> vips, ForceAttempts attempts) {
        List<Manager> managers = engine.managers();
        String id = engine.nodeId();
        Manager self =
                managers.stream().filter(m -> m.id().equals(id)).findFirst().orElse(null);
        List<Manager> others = managers.stream().filter(m -> !m.id().equals(id)).toList();
        return new BrokenNodeDiagnosis.NodeFacts(
                self,
                others,
                otherAgent(snapshot, report -> report.state() == SwarmState.HAS_LEADER),
                otherAgent(snapshot, report -> report.runsWithoutLeader() && mayBeAsNew(report.lineage())),
                addressChange(snapshot, self, vips),
                backupDetector.missing(snapshot),
                hasLastForceFailed(snapshot, attempts.last()),
                dependencies.gateway().freeBytes() < RAFT_FILE_BYTES,
                dependencies.gateway().hasLiveRestore(),
                engine.dataFolder());
    }

    /** A manager may not have learned the epoch of another one's force. So the index counts too. */
    private boolean mayBeAsNew(StateVersion other) {
        StateVersion own = engine.stateVersion();
        return other.compareTo(own) >= 0 || other.index() >= own.index();
    }

    private boolean hasLastForceFailed(SwarmSnapshot snapshot, ForceAttempts.@Nullable Call last) {
        if (last == null || last.result() != ForceResult.FAILURE || last.atNanos() - engine.leaderlessSince() < 0) {
            return false;
        }
        // An inactive node without raft data has left on purpose.
        return snapshot.state() == SwarmState.INACTIVE
                ? dependencies.gateway().lastIndex() > 0
                : snapshot.observedNanos() - engine.stateSince() >= FORCE_SETTLE_TIME.toNanos();
    }

    private BrokenNodeDiagnosis.@Nullable AddressChange addressChange(
            SwarmSnapshot snapshot, @Nullable Manager self, Set<InetAddress> vips) {
        Endpoint raft = self == null ? null : self.endpoint();
        InetAddress known = AdvertiseAddress.literal(raft == null ? snapshot.nodeAddress() : raft.host());
        if (known == null || vips.contains(known)) {
            return null;
        }
        LocalAddresses.Source now = dependencies.addresses().replacementFor(known, vips);
        return now == null ? null : new BrokenNodeDiagnosis.AddressChange(known, now);
    }

    /** {@return the name of such an agent of this cluster; empty if there is none, or if this node has a leader} */
    private String otherAgent(SwarmSnapshot snapshot, Predicate<AgentReport> wanted) {
        if (snapshot.state() == SwarmState.HAS_LEADER) {
            return "";
        }
        return dependencies.peers().heardWithin(SwarmSnapshot.MAX_AGE, snapshot.observedNanos()).stream()
                .filter(report -> wanted.test(report) && engine.isSameCluster(report))
                .map(AgentReport::agent)
                .findFirst()
                .orElse("");
    }
}
