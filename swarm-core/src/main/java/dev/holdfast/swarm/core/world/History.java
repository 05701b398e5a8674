package dev.holdfast.swarm.core.world;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Call;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Moment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The calls of this agent, also of its earlier runs: the journal as data. Limits count them, and a procedure of several steps reads here how
 * far it has come.
 *
 * @param entries oldest first
 */
public record History(List<Entry> entries) {

    public static final History EMPTY = new History(List.of());

    /** Kept for each action, besides all calls that a limit still counts. */
    private static final int KEPT = 20;

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration MAX_BACKOFF = Duration.ofMinutes(10);
    private static final int MAX_DOUBLINGS = 10;

    /** Each try writes to the disk and asks the other agents. */
    private static final Duration PAUSE_AFTER_CANCEL = Duration.ofSeconds(10);

    /** Time for every engine to notice what an action did to the cluster. */
    private static final Duration SETTLE = Duration.ofSeconds(30);

    /**
     * One call.
     *
     * @param id random
     * @param ended the same as {@code begun}, if the end is not known
     * @param answer the engine's, or why the call was cancelled; for people only
     */
    public record Entry(long id, Plan.Act act, Moment begun, Moment ended, Result result, String answer) {

        public static Entry begin(long id, Plan.Act act, Moment now) {
            return new Entry(id, act, now, now, Result.RUNNING, "");
        }

        public Entry end(Result how, String text, Moment now) {
            return new Entry(id, act, begun, now, how, text);
        }

        public Action action() {
            return act.action();
        }

        public Call call() {
            return act.call();
        }

        /** {@return whether it is over, and may have changed something} */
        public boolean wasMade() {
            return result != Result.RUNNING && result != Result.CANCELLED;
        }
    }

    /** {@return the history with a new entry, or with a newer form of one} */
    public History with(Entry latest) {
        if (entries.stream()
                .anyMatch(entry -> entry.id() == latest.id()
                        && entry.wasMade()
                        && entry.begun().equals(latest.begun()))) {
            // Later steps may have followed, so it keeps its place.
            return new History(entries.stream()
                    .map(entry -> entry.id() == latest.id() ? latest : entry)
                    .toList());
        }
        List<Entry> kept = new ArrayList<>(List.of(latest));
        int same = 0;
        for (Entry entry : entries.reversed()) {
            if (entry.action() != latest.action()
                    || (entry.id() != latest.id()
                            && entry.wasMade()
                            && (++same < KEPT || entry.ended().isWithin(HOUR, latest.ended())))) {
                kept.add(entry);
            }
        }
        return new History(List.copyOf(kept.reversed()));
    }

    /** {@return the calls of that action that {@linkplain Entry#wasMade were made}, oldest first} */
    public List<Entry> of(Action action) {
        return entries.stream()
                .filter(entry -> entry.wasMade() && entry.action() == action)
                .toList();
    }

    /** {@return the last of {@link #of}} */
    public Optional<Entry> last(Action action) {
        for (Entry entry : entries.reversed()) {
            if (entry.wasMade() && entry.action() == action) {
                return Optional.of(entry);
            }
        }
        return Optional.empty();
    }

    /** {@return the last force that was made} */
    public Optional<Call.Force> lastForce() {
        return last(Action.FORCE).map(entry -> (Call.Force) entry.call());
    }

    /** {@return the epoch of the last force, if that was made on this node; otherwise 0} */
    long forcedEpoch(String nodeId) {
        return lastForce()
                .filter(force -> force.nodeId().equals(nodeId))
                .map(Call.Force::epoch)
                .orElse(0L);
    }

    /** {@return what came after an entry} The order is the journal's, so a wrong clock does not change it. */
    public History after(Entry entry) {
        return new History(entries.subList(entries.lastIndexOf(entry) + 1, entries.size()));
    }

    /** {@return the call that the executor is busy with} */
    public Optional<Entry> running() {
        return entries.isEmpty() || entries.getLast().result() != Result.RUNNING
                ? Optional.empty()
                : Optional.of(entries.getLast());
    }

    /** {@return whether a call has begun or ended since that moment} */
    public boolean hasChangedSince(Moment then) {
        return !entries.isEmpty() && then.isBefore(entries.getLast().ended());
    }

    /** {@return the action for which the other hosts must wait; null if there is none} */
    public @Nullable Action intent(Moment now) {
        for (Entry entry : entries.reversed()) {
            boolean lasts = entry.result() == Result.RUNNING
                    || (entry.wasMade() && entry.ended().isWithin(SETTLE, now));
            if (lasts && entry.action().scope() == Action.Scope.CLUSTER) {
                return entry.action();
            }
        }
        return null;
    }

    /** {@return why its {@link Action.Limit} forbids a call now; null if it does not} */
    public @Nullable Plan overLimit(Call call, Moment now) {
        Action.Limit limit = call.action().limit();
        List<Entry> same = entries.reversed().stream()
                .filter(entry -> entry.result() != Result.RUNNING
                        && entry.call().sameAs(call)
                        && entry.ended().isWithin(HOUR, now))
                .toList();
        if (same.stream().filter(Entry::wasMade).count() >= limit.perHour()) {
            return new Plan.Refuse(Reason.LIMIT_REACHED, call.action().label() + ", " + limit.perHour() + " times");
        }
        if (same.isEmpty()) {
            return null;
        }
        Entry last = same.getFirst();
        long failures = same.stream()
                .filter(Entry::wasMade)
                .takeWhile(entry -> entry.result() == Result.FAILURE)
                .count();
        Duration pause = switch (last.result()) {
            case FAILURE ->
                shorter(MAX_BACKOFF, limit.backoff().multipliedBy(1L << Math.min(failures - 1, MAX_DOUBLINGS)));
            case CANCELLED ->
                call.action().step() == Action.Step.BEGINS
                        ? PAUSE_AFTER_CANCEL
                        : shorter(PAUSE_AFTER_CANCEL, limit.backoff());
            case RUNNING, SUCCESS, UNKNOWN -> Duration.ZERO;
        };
        return last.ended().isWithin(pause, now)
                ? new Plan.Wait(
                        Reason.BACKOFF,
                        call.action().label() + ": " + last.answer(),
                        last.ended().plus(pause))
                : null;
    }

    private static Duration shorter(Duration one, Duration other) {
        return one.compareTo(other) < 0 ? one : other;
    }
}
