package dev.holdfast.swarm.core.world.actions;

import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.plan.Operation;
import dev.holdfast.swarm.core.plan.Plan;
import dev.holdfast.swarm.core.plan.Result;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.swarm.core.time.Timestamp;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The operations that this agent has started, including those of its earlier runs: the in-memory form of the journal,
 * the file in which the agent records every operation. It enforces the rate limit of each {@link Action}, and
 * multi-step procedures such as a rejoin use it to find their next step.
 *
 * <p>Each operation is recorded as {@code RUNNING} before it starts, and again under the same id when it ends.
 * {@link Outcomes} may correct its result later.
 *
 * @param entries the operations, oldest first
 */
public record ActionHistory(List<Entry> entries) {

    public static final ActionHistory EMPTY = new ActionHistory(List.of());

    /** The number of entries retained per action. Entries within the rate limit window are never dropped. */
    private static final int RETAINED_PER_ACTION = 20;

    private static final Duration RATE_LIMIT_WINDOW = Duration.ofHours(1);
    /** The backoff doubles with each consecutive failure, but at most this many times. */
    private static final int MAX_DOUBLINGS = 4;

    /** Even a canceled attempt costs a disk write and requests to the other agents. */
    private static final Duration BACKOFF_AFTER_CANCEL = Duration.ofSeconds(10);

    /** The time for every Docker daemon to notice the effect of a cluster-wide action. */
    private static final Duration SETTLE_TIME = Duration.ofSeconds(30);

    /**
     * One attempt to execute an operation.
     *
     * @param id a random id, shared by all journal lines of this attempt
     * @param act the operation and the reason for it
     * @param endedAt when the attempt ended; equal to the start time if the end is not known
     * @param message Docker's reply, or the reason for the cancellation; for display only
     */
    public record Entry(long id, Plan.Act act, Timestamp startedAt, Timestamp endedAt, Result result, String message) {

        public static Entry begin(long id, Plan.Act act, Timestamp now) {
            return new Entry(id, act, now, now, Result.RUNNING, "");
        }

        public Entry end(Result outcome, String text, Timestamp now) {
            return new Entry(id, act, startedAt, now, outcome, text);
        }

        public Action action() {
            return act.action();
        }

        public Operation operation() {
            return act.operation();
        }

        /** Returns whether the attempt has ended without being canceled, so that it may have changed something. */
        public boolean wasExecuted() {
            return result != Result.RUNNING && result != Result.CANCELED;
        }

        /** Returns whether the operation is known to have worked. Only then may a destructive step build on it. */
        public boolean succeeded() {
            return result == Result.SUCCESS;
        }

        /**
         * Returns whether the call failed. An attempt that was interrupted because the agent stopped does not count.
         */
        public boolean failed() {
            return result == Result.FAILURE;
        }

        /** Returns whether the attempt ran to completion, and so counts toward a limit on attempts. */
        public boolean wasAnswered() {
            return succeeded() || failed();
        }

        /** Returns whether a success cannot be ruled out, so that a destructive operation must not be repeated. */
        public boolean mayHaveSucceeded() {
            return succeeded() || result == Result.UNKNOWN;
        }
    }

    /** Returns a history with the entry added, or updated if its id is already present. Old entries are pruned. */
    public ActionHistory with(Entry latest) {
        boolean correctsResult = entries.stream()
                .anyMatch(entry -> entry.id() == latest.id()
                        && entry.wasExecuted()
                        && entry.startedAt().equals(latest.startedAt()));
        if (correctsResult) {
            // The entry keeps its position, because later steps of its procedure may follow it.
            return new ActionHistory(entries.stream()
                    .map(entry -> entry.id() == latest.id() ? latest : entry)
                    .toList());
        }
        return appendAndPrune(latest);
    }

    /**
     * Appends the entry and prunes the earlier entries of the same action: its own earlier version, attempts that were
     * never executed, and old attempts beyond {@link #RETAINED_PER_ACTION}.
     */
    private ActionHistory appendAndPrune(Entry latest) {
        List<Entry> keptNewestFirst = new ArrayList<>(List.of(latest));
        int sameActionCount = 0;
        for (Entry entry : entries.reversed()) {
            if (entry.action() != latest.action()) {
                keptNewestFirst.add(entry);
            } else if (entry.id() != latest.id() && entry.wasExecuted()) {
                sameActionCount++;
                boolean countsForRateLimit = entry.endedAt().isYoungerThan(RATE_LIMIT_WINDOW, latest.endedAt());
                if (sameActionCount < RETAINED_PER_ACTION || countsForRateLimit) {
                    keptNewestFirst.add(entry);
                }
            }
        }
        return new ActionHistory(List.copyOf(keptNewestFirst.reversed()));
    }

    /** Returns the {@linkplain Entry#wasExecuted executed} entries of an action, oldest first. */
    public List<Entry> executed(Action action) {
        return entries.stream()
                .filter(entry -> entry.wasExecuted() && entry.action() == action)
                .toList();
    }

    /** Returns the latest {@linkplain Entry#wasExecuted executed} entry of an action. */
    public Optional<Entry> lastExecuted(Action action) {
        for (Entry entry : entries.reversed()) {
            if (entry.wasExecuted() && entry.action() == action) {
                return Optional.of(entry);
            }
        }
        return Optional.empty();
    }

    /** Returns the latest executed forced recovery. */
    public Optional<Operation.Force> lastForce() {
        return lastExecuted(Action.FORCE).map(entry -> (Operation.Force) entry.operation());
    }

    /**
     * Returns the epoch that this agent's latest forced recovery started, or 0 if that recovery did not run under the
     * given node id, or was interrupted and is known not to have taken effect. The epoch is the number of forced
     * recoveries in the history of a Raft state.
     */
    public long forcedEpoch(Optional<String> nodeId) {
        return lastExecuted(Action.FORCE)
                .filter(entry -> entry.result() != Result.INCOMPLETE)
                .map(entry -> (Operation.Force) entry.operation())
                .filter(force -> force.nodeId().equals(nodeId))
                .map(Operation.Force::epoch)
                .orElse(0L);
    }

    /** Returns the entries after the given one. This uses the journal's order, so a wrong clock has no effect. */
    public ActionHistory after(Entry entry) {
        return new ActionHistory(entries.subList(entries.lastIndexOf(entry) + 1, entries.size()));
    }

    /** Returns the operations in progress. There are two if one has {@linkplain Action#mayOvertake overtaken} another. */
    public List<Entry> running() {
        return entries.stream()
                .filter(entry -> entry.result() == Result.RUNNING)
                .toList();
    }

    /** Returns the operation of this kind that is in progress. */
    public Optional<Entry> running(Action action) {
        return running().stream().filter(entry -> entry.action() == action).findFirst();
    }

    /** Returns whether an operation has started or ended after the given time. */
    public boolean hasChangedSince(Timestamp time) {
        return !entries.isEmpty() && time.isBefore(entries.getLast().endedAt());
    }

    /**
     * Returns the cluster-wide action that is running, or that ended less than {@link #SETTLE_TIME} ago. The agent
     * announces it in its report, and the other agents postpone their own cluster-wide actions meanwhile.
     */
    public Optional<Action> announcedAction(Timestamp now) {
        for (Entry entry : entries.reversed()) {
            boolean inEffect = entry.result() == Result.RUNNING
                    || (entry.wasExecuted() && entry.endedAt().isYoungerThan(SETTLE_TIME, now));
            if (inEffect && entry.action().scope() == Action.Scope.CLUSTER) {
                return Optional.of(entry.action());
            }
        }
        return Optional.empty();
    }

    /** Returns the plan that blocks the operation if its {@link Action.Limit} is used up or it is backing off. */
    public Optional<Plan> checkRateLimit(Operation operation, Timestamp now) {
        Action.Limit limit = operation.action().limit();
        List<Entry> attemptsNewestFirst = entries.reversed().stream()
                .filter(entry -> entry.result() != Result.RUNNING
                        && entry.operation().hasSameTarget(operation)
                        && entry.endedAt().isYoungerThan(RATE_LIMIT_WINDOW, now))
                .toList();
        // Interrupted attempts count too, so that the limit also holds for an agent in a crash loop.
        if (attemptsNewestFirst.stream().filter(Entry::wasExecuted).count() >= limit.perHour()) {
            return Optional.of(new Plan.Refuse(
                    Reason.LIMIT_REACHED, operation.action().label() + " has run " + limit.perHour() + " times"));
        }
        if (attemptsNewestFirst.isEmpty()) {
            return Optional.empty();
        }
        Entry newest = attemptsNewestFirst.getFirst();
        Duration backoff = backoffAfter(attemptsNewestFirst, operation.action());
        if (newest.endedAt().hasReachedAge(backoff, now)) {
            return Optional.empty();
        }
        String detail = operation.action().label() + ": " + newest.message();
        return Optional.of(
                new Plan.Wait(Reason.BACKOFF, detail, newest.endedAt().plus(backoff)));
    }

    /** Returns the delay before the next attempt, given the previous attempts, newest first. */
    private static Duration backoffAfter(List<Entry> attempts, Action action) {
        Duration base = action.limit().backoff();
        long consecutiveFailures = attempts.stream()
                .filter(Entry::wasExecuted)
                .takeWhile(Entry::failed)
                .count();
        // A procedure that is already under way may retry sooner, so that it is not left half done.
        boolean retriesSooner = action.step() == Action.Step.CONTINUES && base.compareTo(BACKOFF_AFTER_CANCEL) < 0;
        return switch (attempts.getFirst().result()) {
            case FAILURE -> base.multipliedBy(1L << Math.min(consecutiveFailures - 1, MAX_DOUBLINGS));
            case CANCELED -> retriesSooner ? base : BACKOFF_AFTER_CANCEL;
            case RUNNING, SUCCESS, UNKNOWN, INCOMPLETE -> Duration.ZERO;
        };
    }
}
