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
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Timestamp;
import dev.holdfast.swarm.core.world.ActionHistory;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.OperatorRequest;
import dev.holdfast.swarm.core.world.PollRequest;
import dev.holdfast.swarm.core.world.Query;
import dev.holdfast.swarm.core.world.World;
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
 * Handles explicit requests to heal the Swarm by forcing a new cluster on this host. They come from an operator
 * ({@code holdfast heal now}), or from a VRRP MASTER that cannot heal itself. This class only submits the
 * request as an observation and waits; the {@link Reconciler} decides and executes as usual.
 */
public final class HealRequests {
    private static final Logger LOG = LoggerFactory.getLogger(HealRequests.class);

    /** The managers are probed several times, so that one lost packet does not hide a running manager. */
    private static final int PROBE_ROUNDS = 3;

    /** A request that the executor has not started within this time is abandoned, so that it cannot run much later. */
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
        return runExclusively(() -> gatherEvidence(1), refusal -> new Preview(world.get(), refusal, List.of()));
    }

    /** Forces a new cluster if {@link ForceConditions#decideOnOperatorRequest} allows it. May take several minutes. */
    public Outcome heal() {
        LOG.warn("Swarm: an operator orders to heal now");
        Outcome outcome = runExclusively(this::evaluateAndHeal, refusal -> new Outcome(refusal, Optional.empty()));
        if (outcome.entry().isEmpty()) {
            journal.note(
                    "order", "order to heal not carried out: " + outcome.plan().labelledExplanation());
        }
        return outcome;
    }

    /** Waits for the overlay network to come up after a heal. Returns false on timeout. */
    public boolean awaitNetwork() {
        return clock.await(
                () -> world.get().hasLeader()
                        && !Recovery.isInProgress(world.get())
                        && queries.run(new Query.CheckGossipPort()),
                NETWORK_TIMEOUT);
    }

    private Outcome evaluateAndHeal() {
        Plan plan = gatherEvidence(PROBE_ROUNDS).plan();
        return plan instanceof Plan.Act ? submitAndAwait() : new Outcome(plan, Optional.empty());
    }

    private <T> T runExclusively(Supplier<T> work, Function<Plan, T> onBusy) {
        if (!busy.compareAndSet(false, true)) {
            return onBusy.apply(new Plan.Refuse(Reason.CHANGE_UNDER_WAY, "another holdfast heal now"));
        }
        try {
            world.submit(new Observation.OperatorRequested(OperatorRequest.GATHER_EVIDENCE));
            return work.get();
        } finally {
            world.submit(new Observation.OperatorRequested(OperatorRequest.IDLE));
            busy.set(false);
        }
    }

    private Preview gatherEvidence(int probeRounds) {
        queries.runAll(List.of(new Query.CheckStorage(), new Query.PollDocker()));
        for (int round = 0; round < probeRounds; round++) {
            if (round > 0 && !clock.sleepOneSecond()) {
                break;
            }
            queries.runAll(ForceEvidence.healerPollRequests(world.get()).stream()
                    .<Query<?>>map(PollRequest::query)
                    .distinct()
                    .toList());
        }
        // A leader may have been elected meanwhile.
        queries.run(new Query.PollDocker());
        World current = world.get().update(new Observation.OperatorRequested(OperatorRequest.HEAL));
        Plan plan = decide(current);
        List<Plan> overridden = new ArrayList<>(ForceConditions.findOverriddenObjections(current));
        if (Gate.isObserveOnly(Action.FORCE, current)) {
            overridden.add(new Plan.Refuse(Reason.POLICY_OBSERVE, ""));
        }
        return new Preview(current, plan, plan instanceof Plan.Act ? overridden : List.of());
    }

    /** Allows the reconciler to force, and waits until the force has ended or is refused. */
    private Outcome submitAndAwait() {
        List<ActionHistory.Entry> earlierEntries = world.get().history().entries();
        Timestamp submittedAt = clock.timestamp();
        world.submit(new Observation.OperatorRequested(OperatorRequest.HEAL));
        while (clock.sleepOneSecond()) {
            World current = world.get();
            Optional<ActionHistory.Entry> entry = current.history().entries().stream()
                    .filter(candidate ->
                            candidate.act().reason() == Reason.ORDERED && !earlierEntries.contains(candidate))
                    .findFirst();
            if (entry.isEmpty()) {
                Plan plan = submittedAt.isWithin(START_TIMEOUT, current.now())
                        ? decide(current)
                        : new Plan.Refuse(Reason.CHANGE_UNDER_WAY, "");
                if (!(plan instanceof Plan.Act) && plan.reason() != Reason.STALE_EVIDENCE) {
                    return new Outcome(plan, Optional.empty());
                }
            } else if (entry.get().result() != Result.RUNNING) {
                return new Outcome(entry.get().act(), Optional.of(entry.get()));
            }
        }
        throw new CancellationException("the agent stops");
    }

    private Plan decide(World current) {
        return current.transientState().operatorRequest() == OperatorRequest.HEAL
                ? gate.decide(Rules.FORCE, current)
                : new Plan.Refuse(Reason.ORDER_WITHDRAWN, "");
    }

    /** Handles a MASTER's request to heal in its place. All other conditions for a force still apply. */
    PeerReply handlePeerRequest(String requester) {
        World current = world.get();
        if (Gate.isObserveOnly(Action.FORCE, current) || !HealerSelection.mayRequestHeal(requester, current)) {
            return PeerReply.refused(Reason.POLICY_OBSERVE, "");
        }
        if (!current.docker().is(SwarmState.NO_LEADER)
                && !current.history().announcedAction(current.now()).equals(Optional.of(Action.FORCE))) {
            return new PeerReply.Refused(
                    "other-state",
                    current.docker().state().map(SwarmState::name).orElse("not polled yet"));
        }
        Observation.PeerRequested request = new Observation.PeerRequested(requester, new PeerRequest.Heal());
        if (current.responsibilities().peerRequests().stream()
                .noneMatch(earlier -> earlier.value().equals(request))) {
            LOG.info("Swarm: {} asks this node to heal", requester);
        }
        world.submit(request);
        return new PeerReply.Done(gate.decide(Rules.FORCE, world.get()).explanation());
    }
}
