package dev.holdfast.swarm.core.finding;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Groups {@link Finding}s under their root causes, so that one failure appears as one entry in the status and in
 * alerts. For example, an unreachable host explains why its Swarm node is down. No finding is lost, and an error
 * is never grouped under a warning.
 */
public final class RootCauses {
    /** The condition under which a cause explains an effect. */
    private enum Match {
        /** The cause always explains the effect. */
        ALWAYS,
        /** The subject of the cause is the whole Swarm. */
        WHOLE_SWARM,
        /** No other finding has the same code as the cause, so the cause is unambiguous. */
        IF_ALONE,
        /** Both findings have the same subject. */
        SAME_SUBJECT,
        /** The same host reported both findings. */
        SAME_HOST
    }

    /** States that a finding with one of the {@code causes} codes can explain the {@code effects} codes. */
    private record Link(Set<FindingCode> causes, Match match, Set<FindingCode> effects) {
        Link(Set<FindingCode> causes, Match match, FindingCode... effects) {
            this(causes, match, Set.of(effects));
        }

        boolean explains(Finding cause, Finding effect, List<Finding> findings) {
            boolean effectIsMoreSevere = cause.severity().compareTo(effect.severity()) > 0;
            if (!causes.contains(cause.code()) || effectIsMoreSevere) {
                return false;
            }
            return switch (match) {
                case ALWAYS -> true;
                case WHOLE_SWARM -> cause.subject().equals(Finding.SWARM);
                case IF_ALONE ->
                    findings.stream()
                                    .filter(finding -> finding.code() == cause.code())
                                    .count()
                            == 1;
                case SAME_SUBJECT -> cause.subject().equals(effect.subject());
                case SAME_HOST -> cause.host().equals(effect.host());
            };
        }
    }

    private static final Set<FindingCode> DOCKER_FAILURES =
            Set.of(FindingCode.DOCKER_DOWN, FindingCode.SWARM_NODE_SICK, FindingCode.SWARM_NO_LEADER);
    private static final Set<FindingCode> HOST_FAILURES = Set.of(
            FindingCode.HOST_SILENT, FindingCode.DOCKER_DOWN, FindingCode.SWARM_NODE_SICK, FindingCode.SWARM_NO_LEADER);
    private static final Set<FindingCode> LEADER_FAILURES =
            Set.of(FindingCode.TWO_LEADERS, FindingCode.SWARM_NO_LEADER);

    /** The symptoms of a Swarm that has lost a node. */
    private static final Set<FindingCode> LOST_NODE_SYMPTOMS = Set.of(
            FindingCode.NO_MANAGER_MAY_FAIL,
            FindingCode.SERVICES_NOT_WHOLE,
            FindingCode.SERVICES_UNKNOWN,
            FindingCode.SERVICE_UNREACHED,
            FindingCode.REPAIR_REFUSED);

    /** The known links in order of precedence. The first match determines the cause of a finding. */
    private static final List<Link> LINKS = List.of(
            // Failures of one host.
            new Link(HOST_FAILURES, Match.SAME_SUBJECT, FindingCode.NODE_DOWN, FindingCode.NETWORK_BROKEN),
            new Link(
                    Set.of(FindingCode.SWARM_NODE_SICK),
                    Match.SAME_SUBJECT,
                    FindingCode.DOCKER_DOWN,
                    FindingCode.SWARM_NO_LEADER),
            new Link(
                    DOCKER_FAILURES,
                    Match.SAME_HOST,
                    FindingCode.INSTANCE_FAULT,
                    FindingCode.REPAIR_REFUSED,
                    FindingCode.HEALING_BLOCKED),
            new Link(
                    Set.of(FindingCode.DOCKER_DOWN),
                    Match.ALWAYS,
                    FindingCode.DOCKER_SOCKET_MISSING,
                    FindingCode.DOCKER_SOCKET_REFUSED),
            // Failures of the Swarm. Lost hosts are listed under the lost leader, although they caused it, because an
            // entry for each host would bury the main problem.
            new Link(
                    LEADER_FAILURES,
                    Match.WHOLE_SWARM,
                    FindingCode.HOST_SILENT,
                    FindingCode.DOCKER_DOWN,
                    FindingCode.SWARM_NO_LEADER),
            new Link(LEADER_FAILURES, Match.WHOLE_SWARM, FindingCode.NODE_DOWN, FindingCode.NETWORK_BROKEN),
            new Link(
                    LEADER_FAILURES,
                    Match.WHOLE_SWARM,
                    FindingCode.HEALING_BLOCKED,
                    FindingCode.WAITS_FOR_HOST,
                    FindingCode.DATA_PINNED,
                    FindingCode.NODE_DRAINED),
            new Link(LEADER_FAILURES, Match.WHOLE_SWARM, LOST_NODE_SYMPTOMS),
            new Link(
                    Set.of(FindingCode.TWO_LEADERS),
                    Match.ALWAYS,
                    FindingCode.FORCED_BY_OTHERS,
                    FindingCode.CHANGES_MAY_BE_DROPPED),
            new Link(Set.of(FindingCode.WAITS_FOR_HOST), Match.SAME_SUBJECT, FindingCode.SERVICES_NOT_WHOLE),
            new Link(Set.of(FindingCode.NODE_DOWN), Match.SAME_SUBJECT, FindingCode.NODE_DRAINED),
            new Link(
                    Set.of(FindingCode.NODE_DOWN), Match.IF_ALONE, FindingCode.WAITS_FOR_HOST, FindingCode.DATA_PINNED),
            new Link(
                    Set.of(FindingCode.HOST_SILENT), Match.ALWAYS, FindingCode.WAITS_FOR_HOST, FindingCode.DATA_PINNED),
            new Link(Set.of(FindingCode.NODE_DOWN), Match.ALWAYS, LOST_NODE_SYMPTOMS),
            new Link(HOST_FAILURES, Match.ALWAYS, FindingCode.NO_MANAGER_MAY_FAIL, FindingCode.SERVICES_UNKNOWN),
            // A manual --force-new-cluster is listed under the damage that it has done.
            new Link(
                    Set.of(FindingCode.CHANGES_DROPPED, FindingCode.QUORUM_OVERRULED),
                    Match.ALWAYS,
                    FindingCode.FORCED_BY_OTHERS),
            new Link(Set.of(FindingCode.FORCED_BY_OTHERS), Match.ALWAYS, FindingCode.NO_MANAGER_MAY_FAIL),
            // Services.
            new Link(
                    Set.of(FindingCode.NETWORK_BROKEN),
                    Match.ALWAYS,
                    FindingCode.SERVICE_UNREACHED,
                    FindingCode.REPAIR_REFUSED),
            new Link(Set.of(FindingCode.SERVICES_NOT_WHOLE), Match.SAME_SUBJECT, FindingCode.SERVICE_UNREACHED),
            new Link(Set.of(FindingCode.SERVICE_UNREACHED), Match.ALWAYS, FindingCode.REPAIR_REFUSED),
            // Addresses.
            new Link(Set.of(FindingCode.SERVICES_NOT_WHOLE), Match.ALWAYS, FindingCode.PORTS_SILENT),
            new Link(Set.of(FindingCode.SERVICE_UNREACHED), Match.ALWAYS, FindingCode.PORTS_SILENT),
            new Link(Set.of(FindingCode.ADDRESS_NOT_SERVED), Match.ALWAYS, FindingCode.ADDRESS_LABEL_MISPLACED),
            new Link(
                    Set.of(FindingCode.TWO_MASTERS),
                    Match.ALWAYS,
                    FindingCode.ADDRESS_CONFLICT,
                    FindingCode.ADVERTS_REFUSED,
                    FindingCode.ADVERTS_REWRITTEN),
            new Link(
                    Set.of(FindingCode.HOST_SILENT, FindingCode.HOST_NOT_JOINED, FindingCode.INSTANCE_FAULT),
                    Match.ALWAYS,
                    FindingCode.NOBODY_TAKES_OVER));

    private RootCauses() {}

    /**
     * Returns the root causes, errors first, each with its effects attached. If several hosts report the same
     * finding, only the first host's report is kept.
     */
    public static List<Finding> group(List<Finding> reported) {
        Map<String, Optional<String>> firstHostByKey = new HashMap<>();
        List<Finding> findings = reported.stream()
                .flatMap(Finding::flatten)
                .filter(finding -> firstHostByKey
                        .computeIfAbsent(finding.key(), _ -> finding.host())
                        .equals(finding.host()))
                .distinct()
                .toList();
        Map<Finding, Finding> causeByEffect = new HashMap<>();
        for (Finding effect : findings) {
            possibleCauses(effect, findings)
                    .filter(cause -> !findRoot(cause, causeByEffect).equals(effect))
                    .findFirst()
                    .ifPresent(cause -> causeByEffect.put(effect, cause));
        }
        Map<Finding, List<Finding>> effectsByRoot = findings.stream()
                .filter(causeByEffect::containsKey)
                .collect(Collectors.groupingBy(finding -> findRoot(finding, causeByEffect)));
        return findings.stream()
                .filter(finding -> !causeByEffect.containsKey(finding))
                .map(finding -> attachEffects(finding, effectsByRoot.getOrDefault(finding, List.of())))
                .sorted(Comparator.comparing(Finding::severity))
                .toList();
    }

    /** Attaches the effects to their cause, and removes the remedies that would mislead the operator. */
    private static Finding attachEffects(Finding cause, List<Finding> effects) {
        if (cause.code() == FindingCode.TWO_LEADERS) {
            // Each half of a split Swarm considers the other half lost, so the remedies of the effects are harmful.
            return cause.withEffects(
                    effects.stream().map(effect -> effect.withRemedy(List.of())).toList());
        }
        // Bringing the lost hosts back resolves all effects, so that remedy replaces the others.
        return Stream.concat(Stream.of(cause), effects.stream())
                .filter(finding -> finding.code() == FindingCode.HOST_SILENT)
                .findFirst()
                .map(lostHost -> cause.withRemedy(lostHost.remedy())
                        .withEffects(effects.stream()
                                .map(RootCauses::dropRedundantRemedy)
                                .toList()))
                .orElseGet(() -> cause.withEffects(effects));
    }

    /** Removes the remedy of an effect, unless the operator needs it when the lost hosts cannot be brought back. */
    private static Finding dropRedundantRemedy(Finding effect) {
        return switch (effect.code()) {
            case WAITS_FOR_HOST, HEALING_BLOCKED, DOCKER_DOWN -> effect;
            default -> effect.withRemedy(List.of());
        };
    }

    /**
     * Returns the candidate causes in order of precedence. The fallback is an earlier finding of the same failure,
     * so that, for example, a hook that fails on all hosts yields one entry.
     */
    private static Stream<Finding> possibleCauses(Finding effect, List<Finding> findings) {
        Stream<Finding> linked = LINKS.stream()
                .filter(link -> link.effects().contains(effect.code()))
                .flatMap(link -> findings.stream().filter(cause -> link.explains(cause, effect, findings)));
        Stream<Finding> earlierDuplicates = findings.stream()
                .takeWhile(other -> !other.equals(effect))
                .filter(other -> isSameFailure(other, effect));
        return Stream.concat(linked, earlierDuplicates);
    }

    private static boolean isSameFailure(Finding first, Finding second) {
        if (first.code() != second.code() || first.code().scope() == FindingCode.Scope.DOCTOR) {
            return false;
        }
        return first.subject().equals(second.subject()) || first.code() == FindingCode.HOST_SILENT;
    }

    private static Finding findRoot(Finding finding, Map<Finding, Finding> causeByEffect) {
        Finding cause = causeByEffect.get(finding);
        return cause == null ? finding : findRoot(cause, causeByEffect);
    }
}
