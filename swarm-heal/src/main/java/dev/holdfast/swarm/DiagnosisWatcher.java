package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.peer.AgentReport;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Gathers the input for a {@link Diagnosis}, and logs each new one. Healer thread only. */
final class DiagnosisWatcher {

    private static final Duration ASK_EVERY = Duration.ofSeconds(30);
    /** An engine that is about to lead looks like a worker for most of a minute. */
    private static final Duration SETTLED = Duration.ofMinutes(2);

    private static final int UNDER_WAY = 20;

    private static final String FILE = "raft-index.json";
    private static final Duration NOTE_EVERY = Duration.ofMinutes(1);

    /** What is on disk: where the engine's raft log ended when this node last had a leader. */
    private record LogEnd(String nodeId, long index) {}

    private final HealDependencies ports;
    private final EngineWatcher engine;
    private final StateFolder folder;
    private final Executor executor;
    private @Nullable LogEnd logEnd;
    private @Nullable Long notedNanos;
    private @Nullable Diagnosis latest;
    /** Reports fetched over plain HTTP while there is a diagnosis. */
    private volatile List<AgentReport> reports = List.of();

    private @Nullable Long askedNanos;
    private long missing;
    private @Nullable Long comparedSince;

    DiagnosisWatcher(HealDependencies ports, EngineWatcher engine, StateFolder folder, Executor executor) {
        this.folder = folder;
        this.logEnd = folder.recall(FILE, LogEnd.class);
        this.ports = ports;
        this.engine = engine;
        this.executor = executor;
    }

    /** {@return the current diagnosis, or null} */
    @Nullable
    Diagnosis latest() {
        return latest;
    }

    /**
     * Updates the diagnosis after a poll.
     *
     * @param vips addresses that move between hosts
     * @param attempts forces so far
     */
    void polled(SwarmSnapshot seen, Set<InetAddress> vips, ForceAttempts attempts) {
        noteLogEnd(seen);
        Diagnosis before = latest;
        Diagnosis now = Diagnosis.of(seen, known(seen, vips, attempts));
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

    private Diagnosis.Known known(SwarmSnapshot seen, Set<InetAddress> vips, ForceAttempts attempts) {
        List<Manager> managers = engine.managers();
        String id = engine.nodeId();
        Manager self =
                managers.stream().filter(m -> m.id().equals(id)).findFirst().orElse(null);
        List<Manager> others = managers.stream().filter(m -> !m.id().equals(id)).toList();
        ForceAttempts.Call last = attempts.last();
        return new Diagnosis.Known(
                self,
                others,
                leading(seen),
                moved(seen, self, vips),
                missing(seen),
                last != null
                        && last.result() == ForceResult.FAILURE
                        && last.atNanos() - engine.leaderlessSince() >= 0
                        && seen.observedNanos() - engine.stateSince() >= SETTLED.toNanos(),
                engine.dataFolder());
    }

    private Diagnosis.@Nullable Moved moved(SwarmSnapshot seen, @Nullable Manager self, Set<InetAddress> vips) {
        Endpoint raft = self == null ? null : self.endpoint();
        InetAddress known = AdvertiseAddress.literal(raft == null ? seen.nodeAddress() : raft.host());
        if (known == null || vips.contains(known)) {
            return null;
        }
        LocalAddresses.Source now = ports.addresses().insteadOf(known);
        return now == null ? null : new Diagnosis.Moved(known, now);
    }

    private void noteLogEnd(SwarmSnapshot seen) {
        if (seen.state() != SwarmState.HAS_LEADER) {
            notedNanos = null;
        } else if (notedNanos == null || seen.observedNanos() - notedNanos >= NOTE_EVERY.toNanos()) {
            notedNanos = seen.observedNanos();
            LogEnd now = new LogEnd(seen.nodeId(), ports.gateway().lastIndex());
            if (now.index() > 0 && !now.equals(logEnd)) {
                logEnd = now;
                folder.keep(FILE, now);
            }
        }
    }

    /**
     * {@return how many changes of the Swarm were seen here and are not on the engine's disk} Read once for each loss
     * of the leader, because the log does not grow then. A few changes in flight are ignored.
     */
    private long missing(SwarmSnapshot seen) {
        if (seen.state() != SwarmState.NO_LEADER) {
            comparedSince = null;
            return 0;
        }
        if (!Objects.equals(comparedSince, engine.stateSince())) {
            comparedSince = engine.stateSince();
            long last = ports.gateway().lastIndex();
            // The version of the copy knows only the changes of nodes, and not those of services or secrets.
            long had = logEnd != null && logEnd.nodeId().equals(seen.nodeId())
                    ? logEnd.index()
                    : engine.stateVersion().index();
            long lacking = had - last;
            missing = last > 0 && lacking > UNDER_WAY ? lacking : 0;
        }
        return missing;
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
