package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs how a heal has ended, and when the services are whole again. Only the thread of the rounds calls it. */
final class ServiceLog {

    private static final Logger LOG = LoggerFactory.getLogger(ServiceLog.class);

    private final Journal journal;
    private @Nullable Moment judged;
    private Optional<Instant> lastRound = Optional.empty();
    private Optional<Moment> listed = Optional.empty();
    private boolean whole;

    ServiceLog(Journal journal) {
        this.journal = journal;
    }

    void tell(Round round) {
        World world = round.world();
        Recovery.of(world)
                .filter(recovery -> !recovery.entry().begun().equals(judged))
                .ifPresent(recovery -> noteEnd(recovery, world));
        Optional<Instant> checked = ServiceHealth.lastRound(world);
        Optional<Moment> latest = world.answers().to(new Question.Services()).map(Timed::seen);
        whole &= checked.isPresent();
        if (checked.isPresent() && !whole && !(checked.equals(lastRound) && latest.equals(listed))) {
            lastRound = checked;
            listed = latest;
            ServiceHealth.of(world)
                    .filter(health -> health.faults().isEmpty())
                    .ifPresent(health -> tellWhole(health, world));
        }
    }

    private void noteEnd(Recovery recovery, World world) {
        if (!world.hasLeader() || world.history().running().isPresent() || recovery.phase() != Recovery.Phase.DONE) {
            return;
        }
        judged = recovery.entry().begun();
        // An earlier run of the agent has noted a recovery that it finished.
        if (world.timers().started().isBefore(recovery.lastProgress())) {
            journal.note("healed", "quorum healed, this node leads; the services restart now and are not checked yet");
        }
    }

    private void tellWhole(ServiceHealth health, World world) {
        whole = true;
        health.notChecked().forEach(text -> LOG.info("Swarm: {}", text));
        LOG.info(
                "Swarm: the services {}, {} s after the last change of the nodes",
                health.notChecked().isEmpty()
                        ? "are whole as far as tasks and ports show"
                        : "were checked only in part",
                world.now().since(world.timers().calm().nodes().since()).toSeconds());
    }
}
