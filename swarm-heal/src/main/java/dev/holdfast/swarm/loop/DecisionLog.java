package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.SwarmSnapshot;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.ForeignForce;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.PlanLog;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.world.PersistentState;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.journal.Journal;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * Reports what has changed between reconciliation rounds to the log, the journal, the refusal counters and the
 * {@link HealListener}. Rounds run every few seconds, so a decision is reported only when it differs from the
 * previous one. The {@code last...} fields hold the values to compare with, and belong to the reconciler's
 * thread. Only {@link #refusalCounts()} may be called from other threads.
 */
final class DecisionLog {

    private static final Logger LOG = LoggerFactory.getLogger(DecisionLog.class);

    private final Journal journal;
    private final HealListener listener;
    private final ServiceLog serviceLog;
    private final Map<Rules, Plan> lastPlans = new EnumMap<>(Rules.class);
    private final Map<Reason, Long> refusalCounts = new ConcurrentHashMap<>();
    private @Nullable SwarmSnapshot lastSnapshot;

    /** Initialized from the saved state, so that a restarted agent does not report the same manual recovery again. */
    private Optional<ForeignForce> lastForeignForce;

    DecisionLog(Journal journal, HealListener listener, PersistentState saved) {
        this.lastForeignForce = saved.foreignForce();
        this.journal = journal;
        this.serviceLog = new ServiceLog(journal);
        this.listener = listener;
    }

    /** Reports the changes since the previous round. Must be called only from the reconciler's thread. */
    void record(Round round) {
        round.world().docker().snapshot().ifPresent(snapshot -> record(round, snapshot));
    }

    private void record(Round round, SwarmSnapshot snapshot) {
        boolean changed = lastSnapshot == null
                || lastSnapshot.state() != snapshot.state()
                || !lastSnapshot.connectionFault().equals(snapshot.connectionFault());
        lastSnapshot = snapshot;
        if (changed) {
            LOG.info("Swarm: The state of this node is now {} ({})", snapshot.state(), snapshot.detail());
        }
        round.plans().forEach((rule, plan) -> recordPlan(rule, plan, round.world()));
        serviceLog.record(round);
        recordForeignForce(round.world());
        listener.onRoundCompleted(round);
    }

    /** Reports a {@code --force-new-cluster} that someone other than Holdfast has run. */
    private void recordForeignForce(World world) {

        Optional<ForeignForce> force = world.persistentState().foreignForce();
        if (force.isPresent() && !force.equals(lastForeignForce)) {
            journal.note("foreign-force", force.get().describe());
        }
        lastForeignForce = force;
    }

    /** Reports a rule's plan (its decision to act, wait, refuse or do nothing) if it differs from the last one. */
    private void recordPlan(Rules rule, Plan plan, World world) {
        Plan last = lastPlans.getOrDefault(rule, Plan.nothingToDo());
        // Waiting for fresh query results is not worth reporting, because it follows every action.
        if (plan.isSameDecision(last) || (plan instanceof Plan.Wait && plan.reason() == Reason.STALE_EVIDENCE)) {
            return;
        }
        lastPlans.put(rule, plan);
        // Why a rule is idle is of interest only for the main rule, which forces a new cluster.
        boolean staysIdle = plan instanceof Plan.Nothing && last instanceof Plan.Nothing;
        if (staysIdle && rule != Rules.FORCE) {
            return;
        }
        if (plan instanceof Plan.Refuse) {
            refusalCounts.merge(plan.reason(), 1L, Long::sum);
        }
        // The executor logs an action when it runs the action.
        if (!(plan instanceof Plan.Act)) {
            logPlan(rule, plan, world);
            journal.noteDecision(rule, plan, world.docker().state());
        }
        listener.onPlanChanged(rule, plan);
    }

    private static void logPlan(Rules rule, Plan plan, World world) {
        // Docker and Swarm are optional, so their absence is normal on a host that was never in a Swarm. Without
        // access to Docker's socket, however, the agent cannot know whether there is a Swarm.
        boolean swarmUnused = !world.persistentState().everInSwarm() && plan.reason() != Reason.SOCKET_NOT_PERMITTED;
        PlanLog.lineFor(rule, plan, world)
                .ifPresent(line ->
                        LOG.atLevel(swarmUnused ? Level.INFO : Level.WARN).log("{}", line));
    }

    Map<Reason, Long> refusalCounts() {
        return Map.copyOf(refusalCounts);
    }
}
