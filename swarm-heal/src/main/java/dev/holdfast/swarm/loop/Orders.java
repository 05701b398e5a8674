package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.force.Conditions;
import dev.holdfast.swarm.core.force.Evidence;
import dev.holdfast.swarm.core.force.Healers;
import dev.holdfast.swarm.core.gate.Gate;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.services.Recovery;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Need;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Order;
import dev.holdfast.swarm.core.world.Question;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.host.HealClock;
import dev.holdfast.swarm.journal.Journal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Handles explicit requests to heal the Swarm by forcing a new cluster on this host. They come from an operator
 * ({@code holdfast heal now}), or from a VRRP MASTER that cannot heal itself. This class only submits the
 * request as an observation and waits; the {@link Reconciler} decides and executes as usual.
 */
public final class Orders {
    private static final Logger LOG = LoggerFactory.getLogger(Orders.class);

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
     * @param overruled the precautions that the request would override
     */
    public record Preview(World world, Plan plan, List<Plan> overruled) {}

    /**
     * The outcome of an operator's request.
     *
     * @param entry the journal entry; absent if the request was refused before that, in which case the plan gives
     *     the reason
     */
    public record Outcome(Plan plan, History.@Nullable Entry entry) {}

    private final HealClock clock;
    private final Gate gate;
    private final CurrentWorld world;
    private final Senses queries;
    private final Journal journal;

    /** Ensures that only one operator request runs at a time. */
    private final AtomicBoolean busy = new AtomicBoolean();

    Orders(HealClock clock, Gate gate, CurrentWorld world, Senses queries, Journal journal) {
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

    /** Forces a new cluster if {@link Conditions#order} allows it. May take several minutes. */
    public Outcome heal() {
        LOG.warn("Swarm: an operator orders to heal now");
        Outcome outcome = runExclusively(this::evaluateAndHeal, refusal -> new Outcome(refusal, null));
        if (outcome.entry() == null) {
            journal.note(
                    "order", "order to heal not carried out: " + outcome.plan().withLabel());
        }
        return outcome;
    }

    /** Waits for the overlay network to come up after a heal. Returns false on timeout. */
    public boolean awaitNetwork() {
        return clock.await(
                () -> world.get().hasLeader()
                        && !Recovery.isUnderWay(world.get())
                        && queries.ask(new Question.Listens()),
                NETWORK_TIMEOUT);
    }

    private Outcome evaluateAndHeal() {
        Plan plan = gatherEvidence(PROBE_ROUNDS).plan();
        return plan instanceof Plan.Act ? submitAndAwait() : new Outcome(plan, null);
    }

    private <T> T runExclusively(Supplier<T> work, Function<Plan, T> onBusy) {
        if (!busy.compareAndSet(false, true)) {
            return onBusy.apply(new Plan.Refuse(Reason.CHANGE_UNDER_WAY, "another holdfast heal now"));
        }
        try {
            world.tell(new Observation.Ordered(Order.LOOK));
            return work.get();
        } finally {
            world.tell(new Observation.Ordered(Order.NONE));
            busy.set(false);
        }
    }

    private Preview gatherEvidence(int probeRounds) {
        queries.askAll(List.of(new Question.Disk(), new Question.Poll()));
        for (int round = 0; round < probeRounds; round++) {
            if (round > 0 && !clock.pause()) {
                break;
            }
            queries.askAll(Evidence.needs(world.get()).stream()
                    .<Question<?>>map(Need::question)
                    .distinct()
                    .toList());
        }
        // A leader may have been elected meanwhile.
        queries.ask(new Question.Poll());
        World current = world.get().after(new Observation.Ordered(Order.HEAL));
        Plan plan = decide(current);
        List<Plan> overridden = new ArrayList<>(Conditions.overruled(current));
        if (Gate.onlyObserves(Action.FORCE, current)) {
            overridden.add(new Plan.Refuse(Reason.POLICY_OBSERVE, ""));
        }
        return new Preview(current, plan, plan instanceof Plan.Act ? overridden : List.of());
    }

    /** Allows the reconciler to force, and waits until the force has ended or is refused. */
    private Outcome submitAndAwait() {
        List<History.Entry> earlierEntries = world.get().history().entries();
        Moment submittedAt = clock.moment();
        world.tell(new Observation.Ordered(Order.HEAL));
        while (clock.pause()) {
            World current = world.get();
            History.Entry entry = current.history().entries().stream()
                    .filter(candidate ->
                            candidate.act().reason() == Reason.ORDERED && !earlierEntries.contains(candidate))
                    .findFirst()
                    .orElse(null);
            if (entry == null) {
                Plan plan = submittedAt.isWithin(START_TIMEOUT, current.now())
                        ? decide(current)
                        : new Plan.Refuse(Reason.CHANGE_UNDER_WAY, "");
                if (!(plan instanceof Plan.Act) && plan.reason() != Reason.STALE_EVIDENCE) {
                    return new Outcome(plan, null);
                }
            } else if (entry.result() != Result.RUNNING) {
                return new Outcome(entry.act(), entry);
            }
        }
        throw new CancellationException("the agent stops");
    }

    private Plan decide(World current) {
        return current.timers().order() == Order.HEAL
                ? gate.decide(Rules.FORCE, current)
                : new Plan.Refuse(Reason.ORDER_WITHDRAWN, "");
    }

    /** Handles a MASTER's request to heal in its place. All other conditions for a force still apply. */
    PeerReply askedToHeal(String requester) {
        World current = world.get();
        if (Gate.onlyObserves(Action.FORCE, current) || !Healers.mayAsk(requester, current)) {
            return PeerReply.refused(Reason.POLICY_OBSERVE, "");
        }
        if (!current.engine().is(SwarmState.NO_LEADER) && current.history().intent(current.now()) != Action.FORCE) {
            return new PeerReply.Refused(
                    "other-state", Objects.toString(current.engine().state(), "not polled yet"));
        }
        Observation.Requested request = new Observation.Requested(requester, new PeerRequest.Heal());
        if (current.role().requests().stream()
                .noneMatch(earlier -> earlier.value().equals(request))) {
            LOG.info("Swarm: {} asks this node to heal", requester);
        }
        world.tell(request);
        return new PeerReply.Done(gate.decide(Rules.FORCE, world.get()).explanation());
    }
}
