package dev.holdfast.lab.bench;

import java.util.Locale;
import java.util.OptionalDouble;

/** The target that Holdfast should meet for a metric, either in absolute terms or relative to keepalived. */
sealed interface Goal {
    /** Whether a goal was met. */
    enum Verdict {
        MET,
        MISSED,
        /** A value that the goal depends on could not be measured. */
        UNKNOWN,
        /** The metric has no goal. */
        NONE;

        /** Returns the text that is used in the table and in JSON. */
        String label() {
            return this == NONE ? "" : name().toLowerCase(Locale.ROOT);
        }
    }

    /** Evaluates the goal, given Holdfast's value ({@code ours}) and keepalived's ({@code theirs}). */
    Verdict evaluate(OptionalDouble ours, OptionalDouble theirs);

    /** Describes the goal for the results table. */
    String text();

    /** No goal. The metric is only reported for information. */
    record Informational() implements Goal {
        @Override
        public Verdict evaluate(OptionalDouble ours, OptionalDouble theirs) {
            return Verdict.NONE;
        }

        @Override
        public String text() {
            return "";
        }
    }

    /** An inclusive upper limit. */
    record AtMost(double limit) implements Goal {
        @Override
        public Verdict evaluate(OptionalDouble ours, OptionalDouble theirs) {
            return verdict(ours, limit);
        }

        @Override
        public String text() {
            return limit == 0 ? "0" : "at most " + Numbers.text(limit);
        }
    }

    /** An inclusive lower limit. */
    record AtLeast(double limit) implements Goal {
        @Override
        public Verdict evaluate(OptionalDouble ours, OptionalDouble theirs) {
            return ours.isEmpty() ? Verdict.UNKNOWN : ours.getAsDouble() >= limit ? Verdict.MET : Verdict.MISSED;
        }

        @Override
        public String text() {
            return "at least " + Numbers.text(limit);
        }
    }

    /** An exclusive upper limit. */
    record Under(double limit) implements Goal {
        @Override
        public Verdict evaluate(OptionalDouble ours, OptionalDouble theirs) {
            return verdict(ours, Math.nextDown(limit));
        }

        @Override
        public String text() {
            return "under " + Numbers.text(limit);
        }
    }

    /** At most keepalived's value multiplied by {@code share}. */
    record RatioToKeepalived(double share) implements Goal {
        @Override
        public Verdict evaluate(OptionalDouble ours, OptionalDouble theirs) {
            return theirs.isEmpty() ? Verdict.UNKNOWN : verdict(ours, theirs.getAsDouble() * share);
        }

        @Override
        public String text() {
            return share == 1 ? "not above keepalived's" : "at most " + Numbers.text(share) + " of keepalived's";
        }
    }

    /** At most keepalived's value plus {@code margin}. */
    record MarginOverKeepalived(double margin) implements Goal {
        @Override
        public Verdict evaluate(OptionalDouble ours, OptionalDouble theirs) {
            return theirs.isEmpty() ? Verdict.UNKNOWN : verdict(ours, theirs.getAsDouble() + margin);
        }

        @Override
        public String text() {
            return "at most " + Numbers.text(margin) + " above keepalived's";
        }
    }

    private static Verdict verdict(OptionalDouble ours, double limit) {
        return ours.isEmpty() ? Verdict.UNKNOWN : ours.getAsDouble() <= limit ? Verdict.MET : Verdict.MISSED;
    }
}
