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

/** Takes the requests to heal: an operator's, and a MASTER's. Both are observations; the loop does the rest. */
public final class Orders {
    private static final Logger LOG = LoggerFactory.getLogger(Orders.class);

    /** Several, so that a lost packet does not hide a manager. */
    private static final int LOOKS = 3;

    /** An order that has not got the slot by then must not run later. */
    private static final Duration BEGIN_WITHIN = Duration.ofSeconds(90);

    private static final Duration NETWORK_WITHIN = Duration.ofSeconds(90);

    /**
     * What an order would do.
     *
     * @param world with the evidence
     * @param overruled the precautions that it would override
     */
    public record Preview(World world, Plan plan, List<Plan> overruled) {}

    /**
     * What came of an order.
     *
     * @param entry null if it did not get into the journal; the plan says why
     */
    public record Outcome(Plan plan, History.@Nullable Entry entry) {}

    private final HealClock clock;
    private final Gate gate;
    private final CurrentWorld world;
    private final Senses senses;
    private final Journal journal;

    /** One operator at a time. */
    private final AtomicBoolean busy = new AtomicBoolean();

    Orders(HealClock clock, Gate gate, CurrentWorld world, Senses senses, Journal journal) {
        this.clock = clock;
        this.gate = gate;
        this.world = world;
        this.senses = senses;
        this.journal = journal;
    }

    /** Polls and probes as {@link #heal} does, and changes nothing. */
    public Preview preview() {
        return alone(() -> look(1), refusal -> new Preview(world.get(), refusal, List.of()));
    }

    /** Forces a new cluster if {@link Conditions#order} allows it. May take several minutes. */
    public Outcome heal() {
        LOG.warn("Swarm: an operator orders to heal now");
        Outcome outcome = alone(
                () -> {
                    Plan plan = look(LOOKS).plan();
                    return plan instanceof Plan.Act ? carryOut() : new Outcome(plan, null);
                },
                refusal -> new Outcome(refusal, null));
        if (outcome.entry() == null) {
            journal.note(
                    "order", "order to heal not carried out: " + outcome.plan().withLabel());
        }
        return outcome;
    }

    /** {@return whether the overlay network comes up after a force and its recovery} */
    public boolean awaitNetwork() {
        return clock.await(
                () -> world.get().hasLeader()
                        && !Recovery.isUnderWay(world.get())
                        && senses.ask(new Question.Listens()),
                NETWORK_WITHIN);
    }

    private <T> T alone(Supplier<T> work, Function<Plan, T> refused) {
        if (!busy.compareAndSet(false, true)) {
            return refused.apply(new Plan.Refuse(Reason.CHANGE_UNDER_WAY, "another holdfast heal now"));
        }
        try {
            world.tell(new Observation.Ordered(Order.LOOK));
            return work.get();
        } finally {
            world.tell(new Observation.Ordered(Order.NONE));
            busy.set(false);
        }
    }

    private Preview look(int times) {
        senses.askAll(List.of(new Question.Disk(), new Question.Poll()));
        for (int i = 0; i < times && (i == 0 || clock.pause()); i++) {
            senses.askAll(Evidence.needs(world.get()).stream()
                    .<Question<?>>map(Need::question)
                    .distinct()
                    .toList());
        }
        // A leader may have been elected meanwhile.
        senses.ask(new Question.Poll());
        World now = world.get().after(new Observation.Ordered(Order.HEAL));
        Plan plan = decide(now);
        List<Plan> overruled = new ArrayList<>(Conditions.overruled(now));
        if (Gate.onlyObserves(Action.FORCE, now)) {
            overruled.add(new Plan.Refuse(Reason.POLICY_OBSERVE, ""));
        }
        return new Preview(now, plan, plan instanceof Plan.Act ? overruled : List.of());
    }

    private Outcome carryOut() {
        List<History.Entry> before = world.get().history().entries();
        Moment given = clock.moment();
        world.tell(new Observation.Ordered(Order.HEAL));
        while (clock.pause()) {
            World now = world.get();
            History.Entry entry = now.history().entries().stream()
                    .filter(one -> one.act().reason() == Reason.ORDERED && !before.contains(one))
                    .findFirst()
                    .orElse(null);
            if (entry == null) {
                Plan plan = given.isWithin(BEGIN_WITHIN, now.now())
                        ? decide(now)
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

    private Plan decide(World now) {
        return now.timers().order() == Order.HEAL
                ? gate.decide(Rules.FORCE, now)
                : new Plan.Refuse(Reason.ORDER_WITHDRAWN, "");
    }

    /** A MASTER asks this host to heal in its place. All other conditions still apply. */
    PeerReply askedToHeal(String from) {
        World now = world.get();
        if (Gate.onlyObserves(Action.FORCE, now) || !Healers.mayAsk(from, now)) {
            return PeerReply.refused(Reason.POLICY_OBSERVE, "");
        }
        if (!now.engine().is(SwarmState.NO_LEADER) && now.history().intent(now.now()) != Action.FORCE) {
            return new PeerReply.Refused(
                    "other-state", Objects.toString(now.engine().state(), "not polled yet"));
        }
        Observation.Requested request = new Observation.Requested(from, new PeerRequest.Heal());
        if (now.role().requests().stream().noneMatch(earlier -> earlier.value().equals(request))) {
            LOG.info("Swarm: {} asks this node to heal", from);
        }
        world.tell(request);
        return new PeerReply.Done(gate.decide(Rules.FORCE, world.get()).explanation());
    }
}
