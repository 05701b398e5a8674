package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.journal.Journal;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Logs two milestones, each only once: the end of the {@link Recovery} that follows a forced new cluster, and the first
 * service check without faults after a change in the Swarm. Must be used only from the reconciler's thread.
 */
final class ServiceLog {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceLog.class);

    private final Journal journal;
    /** The start time of the last recovery whose end has been handled. */
    private @Nullable Timestamp lastFinishedRecovery;

    // The times of the service check and the service list that were last evaluated. The health of the services is
    // evaluated again only when one of them has changed.
    private Optional<Instant> lastCheckedAt = Optional.empty();
    private Optional<Timestamp> lastListedAt = Optional.empty();
    /** Whether "no faults" has been logged since the Swarm last changed. */
    private boolean loggedHealthy;

    ServiceLog(Journal journal) {
        this.journal = journal;
    }

    void record(Round round) {
        World world = round.world();
        Recovery.of(world)
                .filter(recovery -> !recovery.forceEntry().startedAt().equals(lastFinishedRecovery))
                .ifPresent(recovery -> noteIfFinished(recovery, world));
        logFirstHealthyCheck(world);
    }

    private void logFirstHealthyCheck(World world) {
        Optional<Instant> checkedAt = ServiceHealth.lastCheckTime(world);
        Optional<Timestamp> listedAt =
                world.queryResults().get(new Query.ListServices()).map(Timed::receivedAt);
        if (checkedAt.isEmpty()) {
            // The services have not been checked since the Swarm last changed.
            loggedHealthy = false;
            return;
        }
        boolean hasNewData = !checkedAt.equals(lastCheckedAt) || !listedAt.equals(lastListedAt);
        if (!loggedHealthy && hasNewData) {
            lastCheckedAt = checkedAt;
            lastListedAt = listedAt;
            ServiceHealth.of(world)
                    .filter(ServiceHealth::areServicesHealthy)
                    .ifPresent(health -> logHealthy(health, world));
        }
    }

    private void noteIfFinished(Recovery recovery, World world) {
        boolean finished =
                world.hasLeader() && world.history().running().isEmpty() && recovery.phase() == Recovery.Phase.DONE;
        if (!finished) {
            return;
        }
        lastFinishedRecovery = recovery.forceEntry().startedAt();
        // A recovery that finished before this agent started has been noted by the previous run.
        boolean finishedInThisRun = world.transientState().startedAt().isBefore(recovery.lastProgress());
        if (finishedInThisRun) {
            journal.note("healed", "quorum recovered; the services are restarting and have not been checked yet");
        }
    }

    private void logHealthy(ServiceHealth health, World world) {
        loggedHealthy = true;
        health.notChecked().forEach(text -> LOG.info("Swarm: {}", text));
        String verdict =
                health.notChecked().isEmpty() ? "passed the task and port checks" : "could only be partially checked";
        Timestamp nodesChangedAt =
                world.transientState().stableSince().readyNodes().unchangedSince();
        LOG.info(
                "Swarm: the services {}, {} s after the last node change",
                verdict,
                world.now().since(nodesChangedAt).toSeconds());
    }
}
