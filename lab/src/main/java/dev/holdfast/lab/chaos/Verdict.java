package dev.holdfast.lab.chaos;

import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * How an episode ended.
 *
 * @param detail one line with the names of the known faults, or the violations of a failed episode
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
        Evidence facts = evidence.get();
        Set<KnownFault> faults = EnumSet.noneOf(KnownFault.class);
        for (Violation violation : violations) {
            Optional<KnownFault> fault = KnownFault.explaining(violation, violations, facts);
            if (fault.isEmpty()) {
                return failed(violations);
            }
            faults.add(fault.get());
        }
        return new Verdict(
                faults.stream().anyMatch(KnownFault::isRace) ? Kind.DOCUMENTED_RACE : Kind.KNOWN_DOCKER_FAULT,
                faults.stream().map(KnownFault::toString).collect(Collectors.joining(", ")));
    }

    static Verdict failed(List<Violation> violations) {
        return new Verdict(
                Kind.FAILED, violations.stream().map(Violation::describe).collect(Collectors.joining("; ")));
    }
}
