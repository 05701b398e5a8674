package dev.holdfast.swarm.loop;

import dev.holdfast.swarm.core.config.HealMode;
import dev.holdfast.swarm.core.gate.Round;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.promise.PromiseState;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.rules.Rules;
import dev.holdfast.swarm.core.time.Moment;
import dev.holdfast.swarm.core.world.Copy;
import dev.holdfast.swarm.core.world.History;
import dev.holdfast.swarm.core.world.Observation;
import dev.holdfast.swarm.core.world.Votes;
import dev.holdfast.swarm.core.world.World;
import dev.holdfast.swarm.promise.PromiseStore;
import dev.holdfast.swarm.promise.Proposer;
import dev.holdfast.swarm.sense.Ports;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Joins the promises to the loop. A force gets its votes before the journal line, and its epoch after the last look.
 * Other calls pass untouched. The thread of the rounds starts both a force and {@link #tidy}, and never both at once.
 */
final class Voting {
    /** After a denial an agent waits a random time in this range, so that two do not keep colliding. */
    private static final Duration PAUSE_MIN = Duration.ofSeconds(3);

    private static final Duration PAUSE_MAX = Duration.ofSeconds(10);

    private final Ports ports;
    private final CurrentWorld world;
    private final PromiseStore store;
    private final Proposer proposer;

    /** Null while {@link #tidy} is at work. */
    private volatile @Nullable Moment nextTidy;

    /** Whether the force in the slot has its epoch. */
    private boolean marked;

    Voting(Ports ports, CurrentWorld world) {
        this.ports = ports;
        this.world = world;
        this.store = new PromiseStore(ports.folder(), ports.clock());
        this.proposer = new Proposer(ports.peers(), store, ports.clock(), ports.threads());
        this.nextTidy = ports.clock().moment();
        store.publish(promises -> world.apply(new Observation.Promised(promises)));
    }

    /** {@return the round for people} A denial stays the plan while the agents are asked again. */
    static Round shown(Round round) {
        Votes.Denial denial = round.world().timers().votes().denial();
        return denial != null && round.plan(Rules.FORCE) instanceof Plan.Act act && needsVotes(act, round.world())
                ? round.with(Rules.FORCE, denial.why())
                : round;
    }

    boolean isReadyFor(Plan.Act act) {
        return act.action() != Action.FORCE || nextTidy != null;
    }

    /** {@return what came of the call; empty if the agents have denied it} */
    Optional<History.Entry> around(Plan.Act act, Supplier<History.Entry> call) {
        if (act.action() != Action.FORCE) {
            return Optional.of(call.get());
        }
        World now = world.get();
        learn(now);
        if (needsVotes(act, now) && !vote(now)) {
            return Optional.empty();
        }
        PromiseStore.Called before = store.called();
        marked = false;
        History.Entry entry = call.get();
        if (entry.result() == Result.CANCELLED) {
            // An interrupted thread can't write.
            boolean interrupted = Thread.interrupted();
            store.takeBack(before);
            publish();
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
        return Optional.of(entry);
    }

    private boolean vote(World now) {
        Plan.Refuse refusal = proposer.ask(view(now), now.membership());
        Duration pause = Duration.ofMillis(ports.random().nextLong(PAUSE_MIN.toMillis(), PAUSE_MAX.toMillis()));
        world.tell(new Observation.Voted(
                refusal == null
                        ? null
                        : new Votes.Denial(refusal, ports.clock().moment().plus(pause))));
        return refusal == null;
    }

    boolean lacksEpoch(Plan.Act act) {
        return act.action() == Action.FORCE && !marked;
    }

    /** A force without promises also gets one, which marks its copy as newer. {@return why not, or null} */
    @Nullable
    Plan markEpoch(Plan.Act act) {
        World now = world.get();
        Reason refusal = needsVotes(act, now) ? proposer.begin(now.nodeId()) : store.beginUnpromised(now.nodeId());
        marked = true;
        publish();
        return refusal == null ? null : new Plan.Refuse(refusal, "right before the call");
    }

    /** Saves the epoch of this copy and releases unused promises, on another thread. Only while the slot is free. */
    void tidy(World now) {
        Moment due = nextTidy;
        Copy copy = now.memory().copy();
        if (due != null
                && !now.now().isBefore(due)
                && (store.isNews(copy.clusterId(), copy.version().epoch()) || proposer.owesRelease())) {
            nextTidy = null;
            ports.threads().start(() -> {
                try {
                    learn(now);
                    proposer.release();
                } finally {
                    nextTidy = ports.clock().moment().plus(PAUSE_MIN);
                    publish();
                }
            });
        }
    }

    PeerReply promise(String from, PeerRequest.Promise request) {
        World now = world.get();
        learn(now);
        PeerReply reply = store.answer(from, request, view(now), now.hosts().configured());
        publish();
        return reply;
    }

    PeerReply release(String from, PeerRequest.Release request) {
        PeerReply reply = store.release(from, request);
        publish();
        return reply;
    }

    private void learn(World now) {
        Copy copy = now.memory().copy();
        store.learned(copy.clusterId(), copy.version().epoch());
    }

    private void publish() {
        store.publish(promises -> world.tell(new Observation.Promised(promises)));
    }

    private static boolean needsVotes(Plan.Act act, World now) {
        return now.settings().heal().mode() == HealMode.QUORUM && act.reason() != Reason.ORDERED;
    }

    private static PromiseState.LocalSwarmView view(World now) {
        Copy copy = now.memory().copy();
        return new PromiseState.LocalSwarmView(
                now.engine().isFresh(now.now()) ? now.engine().state() : null,
                copy.nodeId(),
                copy.clusterId(),
                copy.version());
    }
}
