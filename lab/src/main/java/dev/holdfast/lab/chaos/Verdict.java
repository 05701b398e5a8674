package dev.holdfast.lab.chaos;

import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * How an episode ended.
 *
 * @param detail one line with the name of the known fault, or the violations of a failed episode
 */
record Verdict(Kind kind, String detail) {

    enum Kind {
        PASSED,
        KNOWN_DOCKER_FAULT,
        DOCUMENTED_RACE,
        FAILED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }
    }

    Verdict {
        detail = detail.replaceAll("\\s+", " ").strip();
    }

    /** Classifies an episode. The evidence is only requested if there is a violation to explain. */
    static Verdict of(List<Violation> violations, Supplier<Evidence> evidence) {
        if (violations.isEmpty()) {
            return new Verdict(Kind.PASSED, "");
        }
        return KnownFault.explaining(violations, evidence.get())
                .map(fault -> new Verdict(fault.verdict(), fault.toString()))
                .orElseGet(() -> failed(violations));
    }

    static Verdict failed(List<Violation> violations) {
        return new Verdict(
                Kind.FAILED, violations.stream().map(Violation::describe).collect(Collectors.joining("; ")));
    }
}
