package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.LogPosition;
import dev.holdfast.swarm.core.force.ForkPlanner;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.quarantine.Baseline;
import dev.holdfast.swarm.core.quarantine.Fork;
import dev.holdfast.swarm.core.quarantine.Quarantine;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.rules.QuarantineRound;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.QuarantineTracking;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.StateDirectory;
import dev.holdfast.swarm.journal.Journal;
import dev.holdfast.swarm.sense.HealEnvironment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.UnaryOperator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the state directory and the kernel's routing rules match the quarantine in the {@link World}. A rule is added
 * only after the record is on disk, and removed before the record is, so that a crash never leaves an unknown rule.
 */
final class QuarantineKeeper {

    private static final Logger LOG = LoggerFactory.getLogger(QuarantineKeeper.class);

    /** How often the rules are verified, and a failed write is repeated. Other programs can delete or shadow a rule. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private final HealEnvironment environment;
    private final QuarantineFiles files;
    private final CurrentWorld world;
    private final Journal journal;
    private final AtomicBoolean syncing = new AtomicBoolean();

    /** The rules that may exist in the kernel. Guarded by this object's lock. */
    private final Set<Quarantine.Block> installed = new HashSet<>();

    private volatile Baseline savedBaseline;

    /** Whether the files and the rules are known to match. That is unknown at startup, and after a failure. */
    private volatile boolean inSync;

    // Used only by the thread that runs the rounds.
    private Timestamp checkedAt;
    private Quarantine lastSynced;
    private Situation.Kind lastSituation = Situation.Kind.NONE;

    /** Loads the quarantine of an earlier run into the world. */
    QuarantineKeeper(HealEnvironment environment, CurrentWorld world, Journal journal) {
        this.environment = environment;
        this.files = new QuarantineFiles(environment.stateDirectory());
        this.world = world;
        this.journal = journal;
        this.savedBaseline = files.loadBaseline();
        this.checkedAt = environment.clock().timestamp().minus(CHECK_INTERVAL);
        Quarantine stored = files.loadRecord();
        this.lastSynced = stored;
        installed.addAll(files.loadBlocks());
        this.inSync = stored.phase() == Quarantine.Phase.NONE && installed.isEmpty();
        installed.addAll(stored.blocks());
        world.apply(new Observation.QuarantineChanged(
                QuarantineTracking.restore(stored, savedBaseline).with(stored.afterRestart())));
    }

    /** Advances the quarantine, and applies any change in the background. Called once in each round. */
    void advance() {
        Timestamp now = world.get().now();
        QuarantineTracking tracking = world.updateQuarantine(QuarantineRound::advance);
        Quarantine quarantine = tracking.state().quarantine();
        noteSituation(tracking.state().situation());
        boolean needsCheck = !inSync
                || !quarantine.blocks().isEmpty()
                || !tracking.baseline().equals(savedBaseline);
        boolean isDue = !quarantine.equals(lastSynced) || (needsCheck && checkedAt.hasReachedAge(CHECK_INTERVAL, now));
        if (isDue && syncing.compareAndSet(false, true)) {
            checkedAt = now;
            lastSynced = quarantine;
            environment.threads().start(() -> {
                try {
                    var _ = sync();
                } finally {
                    syncing.set(false);
                }
            });
        }
    }

    private void noteSituation(Situation situation) {
        if (situation.kind() != lastSituation) {
            lastSituation = situation.kind();
            journal.note("quarantine", situation.describe());
        }
    }

    /**
     * Stores and blocks the old managers of the forced recovery with this journal entry. Returns why they are not blocked,
     * if they are not.
     */
    Optional<String> begin(long entryId, Operation.Force force) {
        World current = world.get();
        Optional<LogPosition> logEnd =
                environment.swarm().readLogEnd(current.persistentState().dataFolder());
        Fork fork = ForkPlanner.plan(entryId, force, logEnd, current);
        Optional<String> failure =
                change(quarantine -> quarantine.withFork(fork, force.request().port()));
        return fork.released() ? Optional.empty() : failure;
    }

    /** Lets the old managers in again, because the forced recovery with this journal entry was not sent to Docker. */
    void cancel(long entryId) {
        var _ = change(quarantine -> quarantine.withCanceled(entryId));
    }

    /** Changes the record at once, and returns why it could not be stored or enforced, if it could not. */
    Optional<String> change(UnaryOperator<Quarantine> change) {
        var _ = world.updateQuarantine(
                current -> current.transientState().quarantine().with(change.apply(current.quarantine())));
        return sync();
    }

    private synchronized Optional<String> sync() {
        QuarantineTracking tracking = world.quarantine();
        Quarantine wanted = tracking.state().quarantine();
        Optional<String> unblockFailure = removeRulesExcept(wanted.blocks());
        Optional<String> saveFailure = inSync && wanted.equals(tracking.stored()) ? Optional.empty() : save(wanted);
        Quarantine stored = saveFailure.isEmpty() ? wanted : tracking.stored();
        // An existing quarantine is enforced even if its record cannot be updated.
        Optional<String> blockFailure = addRules(
                wanted.blocks().stream().filter(stored.blocks()::contains).toList());
        inSync = saveFailure.isEmpty() && unblockFailure.isEmpty();
        boolean hasUnsavedBlocks = saveFailure.isPresent() && !stored.blocks().containsAll(wanted.blocks());
        Optional<String> unenforced = hasUnsavedBlocks ? saveFailure : blockFailure.or(() -> unblockFailure);
        var _ = world.updateQuarantine(
                current -> current.transientState().quarantine().withOutcome(stored, unenforced));
        if (!tracking.baseline().equals(savedBaseline)
                && files.directory().trySave(QuarantineFiles.BASELINE, tracking.baseline())) {
            savedBaseline = tracking.baseline();
        }
        return saveFailure.or(() -> blockFailure);
    }

    private Optional<String> save(Quarantine quarantine) {
        try {
            files.save(quarantine);
            return Optional.empty();
        } catch (IOException e) {
            String failure = "cannot save " + files.directory().pathOf(QuarantineFiles.RECORD) + ": "
                    + StateDirectory.describeError(e);
            if (inSync) {
                LOG.warn("Swarm: {}", failure);
            }
            return Optional.of(failure);
        }
    }

    private Optional<String> addRules(List<Quarantine.Block> blocks) {
        List<String> failures = new ArrayList<>();
        for (Quarantine.Block block : blocks) {
            installed.add(block);
            environment.host().block(block).ifPresent(failures::add);
        }
        return failures.stream().findFirst();
    }

    private Optional<String> removeRulesExcept(Set<Quarantine.Block> wanted) {
        List<String> failures = new ArrayList<>();
        for (Quarantine.Block block : List.copyOf(installed)) {
            if (!wanted.contains(block)) {
                environment.host().unblock(block).ifPresentOrElse(failures::add, () -> installed.remove(block));
            }
        }
        return failures.stream().findFirst();
    }
}
