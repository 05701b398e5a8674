package dev.holdfast.agent.findings;

import dev.holdfast.agent.findings.Definition.Trait;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Groups {@link Finding}s under their root causes, as the catalog defines them, so that one failure appears as one
 * entry in the status and in alerts. For example, an unreachable host explains why its Swarm node is down. No finding
 * is lost, and an error is never grouped under a warning.
 */
public final class RootCauses {
    private RootCauses() {}

    /**
     * Returns the root causes, each with its effects attached. They are sorted by severity, and within a severity, the
     * faults of individual services come last. If several hosts report the same finding, only the first host's report
     * is kept.
     */
    public static List<Finding> group(List<Finding> reported) {
        List<Finding> findings = flattenAndDeduplicate(reported);
        Map<Finding, List<Finding>> groupByRoot =
                findings.stream().collect(Collectors.groupingBy(finding -> findRoot(finding, findings)));
        return findings.stream()
                .filter(groupByRoot::containsKey)
                .map(root -> attachEffects(root, groupByRoot.getOrDefault(root, List.of())))
                .sorted(Comparator.comparing(Finding::severity)
                        .thenComparing(cause -> !cause.is(Trait.DISTORTS_EFFECTS))
                        .thenComparing(cause -> cause.is(Trait.SERVICE_FAULT)))
                .toList();
    }

    private static List<Finding> flattenAndDeduplicate(List<Finding> reported) {
        List<Finding> findings = reported.stream().flatMap(Finding::flatten).toList();
        Map<String, Optional<String>> firstHostByKey = new HashMap<>();
        findings.forEach(finding -> firstHostByKey.putIfAbsent(finding.key(), finding.host()));
        return findings.stream()
                .filter(finding -> finding.host().equals(firstHostByKey.get(finding.key())))
                .distinct()
                .toList();
    }

    /**
     * Follows the first matching cause until there is none. The fallback is an earlier finding of the same failure, so
     * that, for example, a hook that fails on all hosts yields one entry. There can be no cycle, because an entry of the
     * catalog can only name causes that are declared before it.
     */
    private static Finding findRoot(Finding effect, List<Finding> findings) {
        return effect.code().definition().causes().stream()
                .flatMap(rule -> findings.stream().filter(cause -> rule.explains(cause, effect)))
                .findFirst()
                .or(() -> findings.stream()
                        .takeWhile(other -> !other.equals(effect))
                        .filter(other -> isSameFailure(other, effect))
                        .findFirst())
                .map(cause -> findRoot(cause, findings))
                .orElse(effect);
    }

    /**
     * Returns whether two findings belong in one entry: they have the same code, severity and subject. All unreachable
     * hosts share an entry too. The findings that only {@code holdfast doctor} reports are never merged.
     */
    private static boolean isSameFailure(Finding first, Finding second) {
        if (first.code() != second.code()
                || first.severity() != second.severity()
                || first.code().scope() == FindingCode.Scope.DOCTOR) {
            return false;
        }
        return first.subject().equals(second.subject()) || first.code() == FindingCode.HOST_UNREACHABLE;
    }

    /** Attaches the rest of a group to its cause, whose remedy replaces theirs unless they need their own. */
    private static Finding attachEffects(Finding cause, List<Finding> group) {
        return cause.withEffects(group.stream()
                .filter(effect -> !effect.equals(cause))
                .map(effect -> needsOwnRemedy(effect, cause) ? effect : effect.withoutRemedy())
                .toList());
    }

    /**
     * Returns whether the remedy of the cause leaves the effect unfixed: the effect needs a person, or is the same kind
     * of problem with a different remedy, such as a second unreachable host.
     */
    private static boolean needsOwnRemedy(Finding effect, Finding cause) {
        return !cause.is(Trait.DISTORTS_EFFECTS)
                && (effect.is(Trait.NEEDS_PERSON)
                        || (effect.code() == cause.code() && !effect.remedy().equals(cause.remedy())));
    }

    /** Returns whether an effect tells the operator more than its cause and the effects before it do. */
    static boolean addsTo(Finding cause, Finding effect) {
        if (cause.flatten()
                .takeWhile(other -> !other.equals(effect))
                .filter(earlier ->
                        earlier.code() == effect.code() && earlier.subject().equals(effect.subject()))
                .anyMatch(earlier -> earlier.text().equals(effect.text()))) {
            return false;
        }
        if (!effect.is(Trait.SERVICE_FAULT)) {
            return effect.is(Trait.SHOWN_UNDER_CAUSE) || effect.is(Trait.NEEDS_PERSON) || effect.code() == cause.code();
        }
        // Each service is shown once, with its most specific finding. Failing connections are shown if they are a
        // complete outage, and otherwise only if a lost host or node has caused them.
        boolean isMostSpecific = !isExplainedByOtherFaultOfService(effect, cause.flatten());
        return effect.is(Trait.SHOWN_UNDER_CAUSE)
                ? isMostSpecific
                : effect.outage()
                        || (isMostSpecific && List.of(FindingCode.lostNode()).contains(cause.code()));
    }

    /** A note does not count as an explanation for a warning or an error. */
    private static boolean isExplainedByOtherFaultOfService(Finding fault, Stream<Finding> group) {
        return group.filter(other ->
                        other.is(Trait.SERVICE_FAULT) && other.subject().equals(fault.subject()))
                .filter(other -> other.isProblem() || !fault.isProblem())
                .anyMatch(other ->
                        fault.code().definition().causes().stream().anyMatch(rule -> rule.code() == other.code()));
    }
}
