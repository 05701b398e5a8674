package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.cluster.AdvertiseAddress;
import dev.holdfast.swarm.cluster.Endpoint;
import dev.holdfast.swarm.cluster.Manager;
import dev.holdfast.swarm.cluster.SwarmSnapshot;
import dev.holdfast.swarm.cluster.SwarmState;
import dev.holdfast.swarm.condition.BrokenNodeDiagnosis;
import dev.holdfast.swarm.host.LocalAddresses;
import dev.holdfast.swarm.host.StateFolder;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.peer.AgentReport;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gathers the input for a {@link BrokenNodeDiagnosis}, and logs each new one. Healer thread only. */
final class BrokenNodeWatcher {

    private static final Duration ASK_EVERY = Duration.ofSeconds(30);
    /** An engine that is about to lead looks like a worker for most of a minute. */
    private static final Duration SETTLED = Duration.ofMinutes(2);

    /** A node that starts allocates a new file for raft's log. */
    private static final long RAFT_FILE_BYTES = 64_000_000;

    private final HealDependencies ports;
    private final EngineWatcher engine;
    private final RestoredBackupDetector backup;
    private final Executor executor;
    private @Nullable BrokenNodeDiagnosis latest;
    /** Reports fetched over plain HTTP while there is a diagnosis. */
    private volatile List<AgentReport> reports = List.of();

    private @Nullable Long askedNanos;

    BrokenNodeWatcher(HealDependencies ports, EngineWatcher engine, StateFolder folder, Executor executor) {
        this.backup = new RestoredBackupDetector(ports.gateway(), engine, folder);
        this.ports = ports;
        this.engine = engine;
        this.executor = executor;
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
    void polled(SwarmSnapshot seen, Set<InetAddress> vips, ForceAttempts attempts) {
        backup.noteLogEnd(seen);
        BrokenNodeDiagnosis before = latest;
        BrokenNodeDiagnosis now = BrokenNodeDiagnosis.of(seen, known(seen, vips, attempts));
        latest = now;
        if (now == null) {
            reports = List.of();
            askedNanos = null;
            return;
        }
        if (before == null || !now.steps().equals(before.steps())) {
            LOG.warn("Swarm: {} [{}]; to fix it: {}", now.text(), now.reason().label(), String.join("; ", now.steps()));
        }
        Long asked = askedNanos;
        if (asked == null || seen.observedNanos() - asked >= ASK_EVERY.toNanos()) {
            askedNanos = seen.observedNanos();
            List<Manager> others = engine.managers();
            executor.execute(() -> reports = ports.statuses().ask(others));
        }
    }

    private BrokenNodeDiagnosis.Known known(SwarmSnapshot seen, Set<InetAddress> vips, ForceAttempts attempts) {
        List<Manager> managers = engine.managers();
        String id = engine.nodeId();
        Manager self =
                managers.stream().filter(m -> m.id().equals(id)).findFirst().orElse(null);
        List<Manager> others = managers.stream().filter(m -> !m.id().equals(id)).toList();
        return new BrokenNodeDiagnosis.Known(
                self,
                others,
                leading(seen),
                moved(seen, self, vips),
                backup.missing(seen),
                wasForcedInVain(seen, attempts.last()),
                ports.gateway().freeBytes() < RAFT_FILE_BYTES,
                engine.dataFolder());
    }

    private boolean wasForcedInVain(SwarmSnapshot seen, ForceAttempts.@Nullable Call last) {
        if (last == null || last.result() != ForceResult.FAILURE || last.atNanos() - engine.leaderlessSince() < 0) {
            return false;
        }
        // A node in no Swarm whose copy is gone has left on purpose.
        return seen.state() == SwarmState.INACTIVE
                ? ports.gateway().lastIndex() > 0
                : seen.observedNanos() - engine.stateSince() >= SETTLED.toNanos();
    }

    private BrokenNodeDiagnosis.@Nullable Moved moved(
            SwarmSnapshot seen, @Nullable Manager self, Set<InetAddress> vips) {
        Endpoint raft = self == null ? null : self.endpoint();
        InetAddress known = AdvertiseAddress.literal(raft == null ? seen.nodeAddress() : raft.host());
        if (known == null || vips.contains(known)) {
            return null;
        }
        LocalAddresses.Source now = ports.addresses().insteadOf(known);
        return now == null ? null : new BrokenNodeDiagnosis.Moved(known, now);
    }

    /** {@return the name of another agent that sees a leader of this cluster, or empty} */
    private String leading(SwarmSnapshot seen) {
        if (seen.state() == SwarmState.HAS_LEADER) {
            return "";
        }
        return Stream.concat(
                        ports.peers().heardWithin(SwarmSnapshot.MAX_AGE, seen.observedNanos()).stream(),
                        reports.stream())
                .filter(report -> report.state() == SwarmState.HAS_LEADER && engine.isSameCluster(report))
                .map(AgentReport::agent)
                .findFirst()
                .orElse("");
    }
}
