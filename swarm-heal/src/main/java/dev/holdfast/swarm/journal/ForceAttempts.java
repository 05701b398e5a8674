package dev.holdfast.swarm.journal;

import dev.holdfast.swarm.core.config.HealConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * The force calls made so far, also by earlier runs of the agent, oldest first. Immutable.
 *
 * @param calls at most {@link #MAX_CALLS}
 */
public record ForceAttempts(List<Call> calls) {

    private static final int MAX_CALLS = 100;

    /** None. */
    public static final ForceAttempts NONE = new ForceAttempts(List.of());

    /**
     * One force call.
     *
     * @param atNanos when it ended, on the healer's clock; when it began, if its end is unknown. May be negative
     * @param result null if its end is unknown, because the agent died meanwhile: counts as a failure
     * @param pauseNanos the backoff before the next force; zero after a success
     */
    public record Call(long atNanos, @Nullable ForceResult result, long pauseNanos) {}

    /** Copies the list and drops the oldest. */
    public ForceAttempts {
        calls = List.copyOf(calls.subList(Math.max(0, calls.size() - MAX_CALLS), calls.size()));
    }

    /** {@return a copy with one more call} */
    public ForceAttempts with(Call call) {
        List<Call> all = new ArrayList<>(calls);
        all.add(call);
        return new ForceAttempts(all);
    }

    /** {@return the number of latest calls, counted back from now until a gap of {@code cooldownNanos}} */
    public int inARow(long nowNanos, long cooldownNanos) {
        int count = 0;
        long next = nowNanos;
        for (Call call : calls.reversed()) {
            if (next - call.atNanos() >= cooldownNanos) {
                break;
            }
            count++;
            next = call.atNanos();
        }
        return count;
    }

    /** {@return how many of the latest calls failed in a row} */
    public long failuresInARow() {
        return calls.reversed().stream()
                .takeWhile(call -> call.result() == null || call.result() == ForceResult.FAILURE)
                .count();
    }

    /** {@return the pause after one more failure} Exponential with jitter, so that two hosts do not retry together. */
    public long backoff(HealConfig heal, RandomGenerator random) {
        long failures = failuresInARow() + 1;
        long min = heal.backoffMin().toNanos();
        long max = heal.backoffMax().toNanos();
        long bound = (long) Math.min((double) max, min * Math.pow(2, (double) failures));
        return min + (bound > min ? random.nextLong(bound - min + 1) : 0);
    }

    /** {@return the latest call, or null} */
    public @Nullable Call last() {
        return calls.isEmpty() ? null : calls.getLast();
    }
}
