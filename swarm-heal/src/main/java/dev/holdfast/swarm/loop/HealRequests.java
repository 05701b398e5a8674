package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.ForceConditions;
import dev.holdfast.swarm.core.force.ForceEvidence;
import dev.holdfast.swarm.core.force.HealerSelection;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.core.world.actions.ActionHistory;
import dev.holdfast.swarm.core.world.actions.OperatorRequest;
import dev.holdfast.swarm.core.world.queries.PollRequest;
import dev.holdfast.swarm.core.world.queries.Query;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.journal.Journal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles explicit requests for a forced recovery on this host. They come from an operator ({@code holdfast heal now}),
 * or from a MASTER that cannot perform the recovery itself. This class never forces a new cluster; the
 * {@link Reconciler} decides and executes as usual.
 *
 * <p>An operator's request blocks the calling thread, and takes the world through these phases:
 *
 * <ol>
 *   <li>{@code GATHER_EVIDENCE}: Docker is polled and the other hosts are probed. A preview skips the next phase.
 *   <li>{@code HEAL}: the reconciler may force once, with the reason {@code OPERATOR_REQUEST}. The caller watches the
 *       action history for the result.
 *   <li>{@code IDLE}: the request is over. A configuration reload also sets this phase, which withdraws the request.
 * </ol>
 */
public final class HealRequests {
    private static final Logger LOG = LoggerFactory.getLogger(HealRequests.class);

    /** The managers are probed several times, so that one lost packet does not hide a running manager. */
    private static final int PROBE_ROUNDS = 3;

    /** A request that the executor has not started within this time is refused, so that it cannot run much later. */
    private static final Duration START_TIMEOUT = Duration.ofSeconds(90);

    private static final Duration NETWORK_TIMEOUT = Duration.ofSeconds(90);

    /**
     * What an operator's request would do.
     *
     * @param world the world with the gathered evidence
     * @param plan the action, or the reason why it would be refused
     * @param overridden the precautions that the request would override
     */
    public record Preview(World world, Plan plan, List<Plan> overridden) {}

    /**
     * The outcome of an operator's request.
     *
     * @param entry the journal entry; absent if the request was refused before that, in which case the plan gives
     *     the reason
     */
    public record Outcome(Plan plan, Optional<ActionHistory.Entry> entry) {}

    private final HealClock clock;
    private final Gate gate;
    private final CurrentWorld world;
    private final QueryScheduler queries;
    private final Journal journal;

    /** Ensures that only one operator request runs at a time. */
    private final AtomicBoolean busy = new AtomicBoolean();

    HealRequests(HealClock clock, Gate gate, CurrentWorld world, QueryScheduler queries, Journal journal) {
        this.clock = clock;
        this.gate = gate;
        this.world = world;
        this.queries = queries;
        this.journal = journal;
    }

    /** Polls and probes as {@link #heal} does, and changes nothing. */
    public Preview preview() {
        return runExclusively(
                () -> gatherEvidence(/* probeRounds= */ 1), refusal -> new Preview(world.get(), refusal, List.of()));
    }

    /** Forces a new cluster if {@link ForceConditions#decideOnOperatorRequest} allows it. May take several minutes. */
    public Outcome heal() {
        LOG.warn("Swarm: an operator requested a forced recovery (holdfast heal now)");
        Outcome outcome = runExclusively(this::evaluateAndHeal, refusal -> new Outcome(refusal, Optional.empty()));
        if (outcome.entry().isEmpty()) {
            journal.note(
                    "order",
                    "the requested recovery was not started: " + outcome.plan().labeledExplanation());
        }
        return outcome;
    }

    /** Waits for the overlay network to come up after a recovery. Returns false on timeout. */
    public boolean awaitNetwork() {
        return clock.await(
                () -> world.get().hasLeader()
                        && !Recovery.isInProgress(world.get())
                        && queries.run(new Query.CheckGossipPort()),
                NETWORK_TIMEOUT);
    }

    private Outcome evaluateAndHeal() {
        Plan plan = gatherEvidence(PROBE_ROUNDS).plan();
        if (!(plan instanceof Plan.Act)) {
            return new Outcome(plan, Optional.empty());
        }
        Outcome outcome = submitAndAwait();
        // The caller tells the operator whether a restart of Docker follows.
        queries.run(new Query.InspectDaemon());
        return outcome;
    }

    /**
     * Runs the work in the phase {@code GATHER_EVIDENCE}, or passes a refusal to {@code onBusy} if a request is
     * running.
     */
    private <T> T runExclusively(Supplier<T> work, Function<Plan, T> onBusy) {
        if (!busy.compareAndSet(false, true)) {
            return onBusy.apply(
                    new Plan.Refuse(Reason.CHANGE_IN_PROGRESS, "another holdfast heal now is already running"));
        }
        try {
            world.submit(new Observation.OperatorRequested(OperatorRequest.GATHER_EVIDENCE));
            return work.get();
        } finally {
            world.submit(new Observation.OperatorRequested(OperatorRequest.IDLE));
            busy.set(false);
        }
    }

    /**
     * Polls Docker, probes the other managers and the witnesses, and evaluates the request on the results.
     *
     * @param probeRounds how often to repeat the probes, one second apart
     */
    private Preview gatherEvidence(int probeRounds) {
        queries.runAll(List.of(new Query.CheckStorage(), new Query.PollDocker()));
        for (int round = 0; round < probeRounds; round++) {
            if (round > 0) {
                boolean interrupted = !clock.sleepOneSecond();
                if (interrupted) {
                    break;
                }
            }
            queries.runAll(ForceEvidence.healerPollRequests(world.get()).stream()
                    .<Query<?>>map(PollRequest::query)
                    .distinct()
                    .toList());
        }
        // A leader may have been elected meanwhile.
        queries.run(new Query.PollDocker());
        // Only this copy of the world enters the phase HEAL, so the reconciler cannot act on it yet.
        World current = queries.runAndGetWorld(List.of(new Query.ListStandaloneContainers()))
                .update(new Observation.OperatorRequested(OperatorRequest.HEAL));
        Plan plan = decide(current);
        List<Plan> overridden = new ArrayList<>(ForceConditions.findOverriddenObjections(current));
        // The manual policy is not listed as overridden, because a request is the intended way to recover under it.
        if (!current.policy().repairsAutomatically()) {
            overridden.add(new Plan.Refuse(Reason.POLICY_OBSERVE));
        }
        return new Preview(current, plan, plan instanceof Plan.Act ? overridden : List.of());
    }

    /** Allows the reconciler to force a new cluster, and waits until that action has ended or is refused. */
    private Outcome submitAndAwait() {
        List<ActionHistory.Entry> earlierEntries = world.get().history().entries();
        Timestamp submittedAt = clock.timestamp();
        world.submit(new Observation.OperatorRequested(OperatorRequest.HEAL));
        while (true) {
            boolean interrupted = !clock.sleepOneSecond();
            if (interrupted) {
                throw new CancellationException("the agent is stopping");
            }
            Optional<Outcome> outcome = findOutcome(world.get(), earlierEntries, submittedAt);
            if (outcome.isPresent()) {
                return outcome.get();
            }
        }
    }

    /** Returns the request's outcome, or empty while the forced recovery is running or may still start. */
    private Optional<Outcome> findOutcome(
            World current, List<ActionHistory.Entry> earlierEntries, Timestamp submittedAt) {
        Optional<ActionHistory.Entry> force = current.history().entries().stream()
                .filter(entry -> entry.act().reason() == Reason.OPERATOR_REQUEST && !earlierEntries.contains(entry))
                .findFirst();
        if (force.isPresent()) {
            boolean ended = force.get().result() != Result.RUNNING;
            return ended ? Optional.of(new Outcome(force.get().act(), force)) : Optional.empty();
        }
        boolean timedOut = submittedAt.hasReachedAge(START_TIMEOUT, current.now());
        Plan plan = timedOut ? new Plan.Refuse(Reason.CHANGE_IN_PROGRESS) : decide(current);
        // A refusal for stale evidence is not final, because the reconciler keeps refreshing the queries.
        boolean mayStillStart = plan instanceof Plan.Act || plan.reason() == Reason.STALE_EVIDENCE;
        return mayStillStart ? Optional.empty() : Optional.of(new Outcome(plan, Optional.empty()));
    }

    /**
     * Asks the forced recovery rule and the {@link Gate}, the safety checks common to all rules, for a decision.
     * Refuses if the request has been withdrawn.
     */
    private Plan decide(World current) {
        return current.transientState().operatorRequest() == OperatorRequest.HEAL
                ? gate.decide(Rules.FORCE, current)
                : new Plan.Refuse(Reason.OPERATOR_REQUEST_CANCELED);
    }

    /** Handles a MASTER's request to perform the recovery on its behalf. All other safety conditions still apply. */
    PeerReply handlePeerRequest(String requester) {
        World current = world.get();
        Optional<Reason> policyObjection =
                current.policy().reasonNotToForce().or(() -> HealerSelection.checkRequester(requester, current));
        if (policyObjection.isPresent()) {
            return PeerReply.refused(policyObjection.get());
        }
        boolean alreadyForcing =
                current.history().announcedAction(current.now()).equals(Optional.of(Action.FORCE));
        if (!current.docker().is(SwarmState.NO_LEADER) && !alreadyForcing) {
            return new PeerReply.Refused(
                    "other-state",
                    current.docker().state().map(SwarmState::name).orElse("not polled yet"));
        }
        Observation.PeerRequested request = new Observation.PeerRequested(requester, new PeerRequest.Heal());
        // Requests expire, so the MASTER keeps repeating its request. Only the first one is logged.
        boolean isRepeat = current.responsibilities().peerRequests().stream()
                .anyMatch(earlier -> earlier.value().equals(request));
        if (!isRepeat) {
            LOG.info("Swarm: {} asked this node to recover the quorum", requester);
        }
        world.submit(request);
        return new PeerReply.Done(gate.decide(Rules.FORCE, world.get()).explanation());
    }
}
