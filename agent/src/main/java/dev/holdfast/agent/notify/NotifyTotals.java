package dev.holdfast.agent.notify;

import java.util.List;
import java.util.Map;

/**
 * How many hooks ran since the start, by instance; an instance without any is absent.
 *
 * @param succeeded ended with status 0
 * @param failed ended otherwise, were killed at their time limit, or could not be started
 * @param dropped stopped or never started because the queue was full
 * @param failing the hooks whose last run failed
 */
public record NotifyTotals(
        Map<String, Long> succeeded, Map<String, Long> failed, Map<String, Long> dropped, List<Failing> failing) {

    /**
     * A hook that failed.
     *
     * @param subject the instance, or the group
     * @param text which hook, for which state, and why
     */
    public record Failing(String subject, String text) {}
}
