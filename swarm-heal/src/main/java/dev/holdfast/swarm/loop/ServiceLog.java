package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.Aftermath;
import dev.holdfast.swarm.core.services.ServiceHealth;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.time.Timed;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.Stream;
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
        Aftermath.of(world)
                .filter(after -> !after.force().begun().equals(judged))
                .ifPresent(after -> judge(after, round));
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

    /** A heal has ended when the network works and no step is left. */
    private void judge(Aftermath after, Round round) {
        World world = round.world();
        boolean leads =
                world.engine().withLeader().filter(SwarmSnapshot::selfIsLeader).isPresent();
        boolean works = world.answer(new Question.Listens()).orElse(false)
                && world.value(new Question.Networks())
                        .filter(overlay -> !overlay.lacksGossip())
                        .isPresent()
                && after.hasHeld(world.answers().to(new Question.Networks()).orElseThrow(), Duration.ZERO);
        boolean busy = Stream.of(Rules.RESTART_ENGINE, Rules.START_CONTAINER)
                .map(round::plan)
                .anyMatch(plan -> plan instanceof Plan.Act || plan instanceof Plan.Wait);
        if (world.history().running().isPresent() || (after.lasts(world.now()) && (busy || !works || !leads))) {
            return;
        }
        judged = after.force().begun();
        if (!leads || !after.lasts(world.timers().started())) {
            return;
        }
        if (!works) {
            LOG.error(
                    "Swarm: not healed: this node leads, but without its overlay network no name is found and no task starts, until the engine restarts");
            return;
        }
        // The engine keeps the option in memory, and uses it for every start of its manager.
        boolean restarted = after.lastStep().call() instanceof Call.RestartEngine
                && after.lastStep().result() != Result.FAILURE;
        journal.note(
                "healed",
                "quorum healed, this node leads; the services restart now and are not checked yet"
                        + (restarted
                                ? ""
                                : "; restart Docker on this host when the other managers are back: until then, a disk error makes it force again by itself."
                                        + " That stops this host's tasks once more: run holdfast handover before it, and docker service ls after it"));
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
