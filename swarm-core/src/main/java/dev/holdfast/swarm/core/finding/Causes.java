package dev.holdfast.swarm.core.finding;

import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Groups findings under their causes. No finding is dropped, and a warning never hides an error. */
public final class Causes {
    /** Which findings of a code a cause explains. */
    private enum Reach {
        ALL,
        /** All, if the cause is about the whole Swarm. */
        WHOLE_SWARM,
        /** All, if no other finding has the code of the cause. */
        IF_ALONE,
        SAME_SUBJECT,
        /** Those that the same host has found. */
        SAME_HOST
    }

    private record Row(Set<Code> causes, Reach reach, Set<Code> effects) {
        Row(Set<Code> causes, Reach reach, Code... effects) {
            this(causes, reach, Set.of(effects));
        }

        boolean links(Finding cause, Finding effect, List<Finding> all) {
            return causes.contains(cause.code())
                    && cause.severity().compareTo(effect.severity()) <= 0
                    && switch (reach) {
                        case ALL -> true;
                        case WHOLE_SWARM -> cause.subject().equals(Finding.SWARM);
                        case IF_ALONE ->
                            all.stream()
                                            .filter(each -> each.code() == cause.code())
                                            .count()
                                    == 1;
                        case SAME_SUBJECT -> cause.subject().equals(effect.subject());
                        case SAME_HOST -> cause.host().equals(effect.host());
                    };
        }
    }

    private static final Set<Code> ENGINE = Set.of(Code.DOCKER_DOWN, Code.SWARM_NODE_SICK, Code.SWARM_NO_LEADER);
    private static final Set<Code> HOST =
            Set.of(Code.HOST_SILENT, Code.DOCKER_DOWN, Code.SWARM_NODE_SICK, Code.SWARM_NO_LEADER);
    private static final Set<Code> SPLIT = Set.of(Code.TWO_LEADERS, Code.SWARM_NO_LEADER);

    /** What a Swarm shows that lacks a node. */
    private static final Set<Code> LACK = Set.of(
            Code.NO_MANAGER_MAY_FAIL,
            Code.SERVICES_NOT_WHOLE,
            Code.SERVICES_UNKNOWN,
            Code.SERVICE_UNREACHED,
            Code.REPAIR_REFUSED);

    /** The first row that fits names the cause. */
    private static final List<Row> TABLE = List.of(
            // One host.
            new Row(HOST, Reach.SAME_SUBJECT, Code.NODE_DOWN, Code.NETWORK_BROKEN),
            new Row(Set.of(Code.SWARM_NODE_SICK), Reach.SAME_SUBJECT, Code.DOCKER_DOWN, Code.SWARM_NO_LEADER),
            new Row(ENGINE, Reach.SAME_HOST, Code.INSTANCE_FAULT, Code.REPAIR_REFUSED, Code.HEALING_BLOCKED),
            new Row(Set.of(Code.DOCKER_DOWN), Reach.ALL, Code.DOCKER_SOCKET_MISSING, Code.DOCKER_SOCKET_REFUSED),
            // The Swarm. The lost hosts come first in time, but one entry for each would hide what matters.
            new Row(SPLIT, Reach.WHOLE_SWARM, Code.HOST_SILENT, Code.DOCKER_DOWN, Code.SWARM_NO_LEADER),
            new Row(SPLIT, Reach.WHOLE_SWARM, Code.NODE_DOWN, Code.NETWORK_BROKEN),
            new Row(
                    SPLIT,
                    Reach.WHOLE_SWARM,
                    Code.HEALING_BLOCKED,
                    Code.WAITS_FOR_HOST,
                    Code.DATA_PINNED,
                    Code.NODE_DRAINED),
            new Row(SPLIT, Reach.WHOLE_SWARM, LACK),
            new Row(Set.of(Code.TWO_LEADERS), Reach.ALL, Code.FORCED_BY_OTHERS, Code.CHANGES_MAY_BE_DROPPED),
            new Row(Set.of(Code.WAITS_FOR_HOST), Reach.SAME_SUBJECT, Code.SERVICES_NOT_WHOLE),
            new Row(Set.of(Code.NODE_DOWN), Reach.SAME_SUBJECT, Code.NODE_DRAINED),
            new Row(Set.of(Code.NODE_DOWN), Reach.IF_ALONE, Code.WAITS_FOR_HOST, Code.DATA_PINNED),
            new Row(Set.of(Code.HOST_SILENT), Reach.ALL, Code.WAITS_FOR_HOST, Code.DATA_PINNED),
            new Row(Set.of(Code.NODE_DOWN), Reach.ALL, LACK),
            new Row(HOST, Reach.ALL, Code.NO_MANAGER_MAY_FAIL, Code.SERVICES_UNKNOWN),
            // A force by hand. What it has cost comes first.
            new Row(Set.of(Code.CHANGES_DROPPED, Code.QUORUM_OVERRULED), Reach.ALL, Code.FORCED_BY_OTHERS),
            new Row(Set.of(Code.FORCED_BY_OTHERS), Reach.ALL, Code.NO_MANAGER_MAY_FAIL),
            // Services.
            new Row(Set.of(Code.NETWORK_BROKEN), Reach.ALL, Code.SERVICE_UNREACHED, Code.REPAIR_REFUSED),
            new Row(Set.of(Code.SERVICES_NOT_WHOLE), Reach.SAME_SUBJECT, Code.SERVICE_UNREACHED),
            new Row(Set.of(Code.SERVICE_UNREACHED), Reach.ALL, Code.REPAIR_REFUSED),
            // Addresses.
            new Row(Set.of(Code.SERVICES_NOT_WHOLE), Reach.ALL, Code.PORTS_SILENT),
            new Row(Set.of(Code.SERVICE_UNREACHED), Reach.ALL, Code.PORTS_SILENT),
            new Row(Set.of(Code.ADDRESS_NOT_SERVED), Reach.ALL, Code.ADDRESS_LABEL_MISPLACED),
            new Row(
                    Set.of(Code.TWO_MASTERS),
                    Reach.ALL,
                    Code.ADDRESS_CONFLICT,
                    Code.ADVERTS_REFUSED,
                    Code.ADVERTS_REWRITTEN),
            new Row(
                    Set.of(Code.HOST_SILENT, Code.HOST_NOT_JOINED, Code.INSTANCE_FAULT),
                    Reach.ALL,
                    Code.NOBODY_TAKES_OVER));

    private Causes() {}

    /** {@return the faults, the worst first, each with its effects} If several hosts find the same, the first one speaks. */
    public static List<Finding> fold(List<Finding> found) {
        Map<String, String> speakers = new HashMap<>();
        List<Finding> all = found.stream()
                .flatMap(Finding::withItsEffects)
                .filter(each ->
                        speakers.computeIfAbsent(each.key(), _ -> each.host()).equals(each.host()))
                .distinct()
                .toList();
        Map<Finding, Finding> causes = new HashMap<>();
        for (Finding effect : all) {
            possibleCauses(effect, all)
                    .filter(cause -> !root(cause, causes).equals(effect))
                    .findFirst()
                    .ifPresent(cause -> causes.put(effect, cause));
        }
        Map<Finding, List<Finding>> effects =
                all.stream().filter(causes::containsKey).collect(Collectors.groupingBy(each -> root(each, causes)));
        return all.stream()
                .filter(each -> !causes.containsKey(each))
                .map(each -> explained(each, effects.getOrDefault(each, List.of())))
                .sorted(Comparator.comparing(Finding::severity))
                .toList();
    }

    private static Finding explained(Finding cause, List<Finding> effects) {
        if (cause.code() == Code.TWO_LEADERS) {
            // Each half of a split Swarm takes the other for lost, so its remedies would do harm.
            return cause.explaining(
                    effects.stream().map(effect -> effect.withRemedy(List.of())).toList());
        }
        // Bringing the lost hosts back ends all their effects, so that is the one thing to do.
        return Stream.concat(Stream.of(cause), effects.stream())
                .filter(found -> found.code() == Code.HOST_SILENT)
                .findFirst()
                .map(lost -> cause.withRemedy(lost.remedy())
                        .explaining(
                                effects.stream().map(Causes::whileHostsAreLost).toList()))
                .orElseGet(() -> cause.explaining(effects));
    }

    /** Keeps only the remedies that a person needs if the hosts cannot be brought back. */
    private static Finding whileHostsAreLost(Finding effect) {
        return switch (effect.code()) {
            case WAITS_FOR_HOST, HEALING_BLOCKED, DOCKER_DOWN -> effect;
            default -> effect.withRemedy(List.of());
        };
    }

    /** Without a cause, a finding joins an earlier one of its code and subject: the same hook that fails on all hosts is one fault. */
    private static Stream<Finding> possibleCauses(Finding effect, List<Finding> all) {
        return Stream.concat(
                TABLE.stream()
                        .filter(row -> row.effects().contains(effect.code()))
                        .flatMap(row -> all.stream().filter(cause -> row.links(cause, effect, all))),
                all.stream()
                        .takeWhile(other -> !other.equals(effect))
                        .filter(other -> other.code() == effect.code()
                                && other.code().scope() != Code.Scope.DOCTOR
                                && (other.subject().equals(effect.subject()) || other.code() == Code.HOST_SILENT)));
    }

    private static Finding root(Finding finding, Map<Finding, Finding> causes) {
        Finding cause = causes.get(finding);
        return cause == null ? finding : root(cause, causes);
    }
}
