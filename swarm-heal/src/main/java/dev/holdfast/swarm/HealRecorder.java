package dev.holdfast.swarm;

import static dev.holdfast.swarm.SwarmHealer.LOG;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.journal.ForceAttempts;
import dev.holdfast.swarm.journal.ForceResult;
import dev.holdfast.swarm.journal.Journal;
import java.io.IOException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Records decisions and actions in the journal, the log and the counters, and notifies the listener. Healer thread only.
 */
final class HealRecorder {

    private final Journal journal;
    private final HealClock clock;
    private final HealListener listener;
    private final EnumMap<ForceResult, Long> forces = new EnumMap<>(ForceResult.class);
    private final EnumMap<Reason, Long> refusals = new EnumMap<>(Reason.class);
    private ForceAttempts attempts = ForceAttempts.NONE;
    private boolean loaded;
    private boolean loadFailed;
    private Plan plan = new Plan.Nothing(Reason.NOT_MASTER, "");
    private Journal.@Nullable Entry unfinished;
    private boolean firstDecision = true;

    HealRecorder(Journal journal, HealClock clock, HealListener listener) {
        this.journal = journal;
        this.clock = clock;
        this.listener = listener;
        for (ForceResult result : ForceResult.values()) {
            forces.put(result, 0L);
        }
    }

    /**
     * Loads the journal. Nothing is forced until this succeeds, because earlier attempts must count.
     *
     * @return true only for the call that loaded it
     */
    boolean loadOnce(Duration unknownPause) {
        if (loaded) {
            return false;
        }
        try {
            attempts = ForceAttempts.of(journal.entries(Action.FORCE), clock.nanos(), unknownPause);
            unfinished = journal.unfinished(Action.FORCE);
            loaded = true;
            return true;
        } catch (IOException e) {
            if (!loadFailed) {
                LOG.error("Swarm: cannot read the journal, so nothing will be forced: {}", e.toString());
            }
            loadFailed = true;
            return false;
        }
    }

    boolean isLoaded() {
        return loaded;
    }

    /** Counts a force as successful if the agent died during it and this node now leads. */
    void finish(SwarmSnapshot seen) {
        if (seen.selfIsLeader() && unfinished != null && attempts.last() != null) {
            List<ForceAttempts.Call> before = attempts.calls();
            attempts = new ForceAttempts(before.subList(0, before.size() - 1))
                    .with(new ForceAttempts.Call(clock.nanos(), ForceResult.SUCCESS, 0));
            String detail = "the agent stopped meanwhile; now this node leads";
            journal.after(unfinished.id(), Action.FORCE, ForceResult.SUCCESS, Duration.ZERO, detail);
            unfinished = null;
            LOG.warn("Swarm: the force before the restart has succeeded ({})", detail);
        }
    }

    ForceAttempts attempts() {
        return attempts;
    }

    /** Records the result of a force. */
    void forced(String id, ForceResult result, long pauseNanos, String detail) {
        attempts = attempts.with(new ForceAttempts.Call(clock.nanos(), result, pauseNanos));
        forces.merge(result, 1L, Long::sum);
        unfinished = null;
        journal.after(id, Action.FORCE, result, Duration.ofNanos(pauseNanos), detail);
        switch (result) {
            case SUCCESS ->
                LOG.warn(
                        "Swarm: quorum healed, this node leads; the services restart now and are not checked yet ({})",
                        detail);
            case NETWORK_DEAD ->
                LOG.error(
                        "Swarm: not healed: this node leads, but without its overlay network no name is found and no task starts, until the engine restarts ({})",
                        detail);
            case FAILURE -> LOG.error("Swarm: the force did not help ({})", detail);
        }
        runSafely(() -> listener.forced(result, detail));
    }

    /** Records a decision if it is new. */
    void decided(Plan decided, @Nullable SwarmState state, boolean enabled, boolean everInSwarm) {
        boolean isNew = firstDecision || !decided.sameAs(plan);
        plan = decided;
        firstDecision = false;
        if (!isNew) {
            return;
        }
        // Docker and a Swarm are optional, so a host that never had them lacks nothing.
        boolean beforeSwarm =
                !everInSwarm && (decided.reason() == Reason.ENGINE_DOWN || decided.reason() == Reason.NOT_IN_SWARM);
        if (decided instanceof Plan.Nothing || beforeSwarm) {
            LOG.info("Swarm: nothing to do: {} [{}]", decided.explanation(), decided.reasonLabel());
        } else {
            LOG.warn("Swarm: {}: {} [{}]", decided.kind(), decided.explanation(), decided.reasonLabel());
        }
        if (decided instanceof Plan.Refuse refuse) {
            refusals.merge(refuse.reason(), 1L, Long::sum);
        }
        if (enabled) {
            journal.decision(decided, state);
        }
        runSafely(() -> listener.decided(decided));
    }

    Plan plan() {
        return plan;
    }

    Map<ForceResult, Long> forces() {
        return forces;
    }

    Map<Reason, Long> refusals() {
        return refusals;
    }

    /** Catches listener failures, so that they cannot interrupt healing. */
    static void runSafely(Runnable callback) {
        try {
            callback.run();
        } catch (RuntimeException e) {
            LOG.error("Swarm: a listener failed", e);
        }
    }
}
