package dev.holdfast.agent.commands;

import dev.holdfast.swarm.core.cluster.CheckResult.State;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The answer of {@code holdfast test}.
 *
 * @param known whether this host could list the services
 * @param complete whether nothing was left out
 * @param whole whether no fault was found
 */
public record TestReport(boolean known, boolean complete, boolean whole, List<Check> checks) {

    /**
     * One line.
     *
     * @param checked false if it could not be tried, or its result is not known yet
     */
    public record Check(boolean good, boolean checked, String from, String text) {

        static Check of(State state, String from, String text) {
            return new Check(
                    state == State.GOOD || state == State.NOT_CHECKED,
                    state == State.GOOD || state == State.FAILED,
                    from,
                    text);
        }

        private String line() {
            return (!checked ? "?     " : good ? "ok    " : "FAULT ") + from + ": " + text + "\n";
        }
    }

    static TestReport of(boolean known, List<Check> checks) {
        return new TestReport(
                known,
                known && checks.stream().allMatch(Check::checked),
                checks.stream().allMatch(Check::good),
                checks);
    }

    public String text() {
        return checks.stream().map(Check::line).collect(Collectors.joining()) + summary() + "\n";
    }

    private String summary() {
        if (!known) {
            return "This host can't tell: that takes a leader. See holdfast heal status, or run this on another manager.";
        }
        if (whole) {
            return complete
                    ? "The services are whole."
                    : "No fault was found, but the lines with ? name what was not checked.";
        }
        return checks.stream().allMatch(check -> check.good() || !check.checked())
                ? "It is not known whether the services are whole: an agent does not answer, or a new leader has not heard all nodes yet."
                : "The services are not whole, or are at risk. holdfast status says what to do.";
    }
}
