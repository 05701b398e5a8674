package dev.holdfast.swarm.core.finding;

import static dev.holdfast.swarm.core.finding.FindingCode.ADVERTISEMENTS_REJECTED;
import static dev.holdfast.swarm.core.finding.FindingCode.ADVERTISEMENTS_REWRITTEN;
import static dev.holdfast.swarm.core.finding.FindingCode.CHECK_PENDING;
import static dev.holdfast.swarm.core.finding.FindingCode.CONTAINER_LEFT_RUNNING;
import static dev.holdfast.swarm.core.finding.FindingCode.DATA_HOST_UNAVAILABLE;
import static dev.holdfast.swarm.core.finding.FindingCode.DATA_LEFT_BEHIND;
import static dev.holdfast.swarm.core.finding.FindingCode.DOCKER_DOWN;
import static dev.holdfast.swarm.core.finding.FindingCode.DOCKER_RULES_MISSING;
import static dev.holdfast.swarm.core.finding.FindingCode.DOCKER_SOCKET_INACCESSIBLE;
import static dev.holdfast.swarm.core.finding.FindingCode.DOCKER_SOCKET_MISSING;
import static dev.holdfast.swarm.core.finding.FindingCode.DUPLICATE_NAME;
import static dev.holdfast.swarm.core.finding.FindingCode.FIREWALL_DROPS;
import static dev.holdfast.swarm.core.finding.FindingCode.FORCED_DESPITE_QUORUM;
import static dev.holdfast.swarm.core.finding.FindingCode.FORCED_EXTERNALLY;
import static dev.holdfast.swarm.core.finding.FindingCode.HOST_NOT_JOINED;
import static dev.holdfast.swarm.core.finding.FindingCode.HOST_UNREACHABLE;
import static dev.holdfast.swarm.core.finding.FindingCode.INSTANCE_FAULT;
import static dev.holdfast.swarm.core.finding.FindingCode.JOB_FAILED;
import static dev.holdfast.swarm.core.finding.FindingCode.LARGE_PACKETS_LOST;
import static dev.holdfast.swarm.core.finding.FindingCode.NODE_DOWN;
import static dev.holdfast.swarm.core.finding.FindingCode.NODE_NOT_REMOVED;
import static dev.holdfast.swarm.core.finding.FindingCode.NODE_ON_HOLD;
import static dev.holdfast.swarm.core.finding.FindingCode.NO_FAILOVER_TARGET;
import static dev.holdfast.swarm.core.finding.FindingCode.NO_FAULT_TOLERANCE;
import static dev.holdfast.swarm.core.finding.FindingCode.OVERLAY_BROKEN;
import static dev.holdfast.swarm.core.finding.FindingCode.OVERLAY_PACKETS_LOST;
import static dev.holdfast.swarm.core.finding.FindingCode.PORTS_UNREACHABLE;
import static dev.holdfast.swarm.core.finding.FindingCode.RECOVERY_BLOCKED;
import static dev.holdfast.swarm.core.finding.FindingCode.REPAIR_BLOCKED;
import static dev.holdfast.swarm.core.finding.FindingCode.SERVICE_DEGRADED;
import static dev.holdfast.swarm.core.finding.FindingCode.SERVICE_NOT_PINNED;
import static dev.holdfast.swarm.core.finding.FindingCode.SERVICE_STARTING;
import static dev.holdfast.swarm.core.finding.FindingCode.SERVICE_UNREACHABLE;
import static dev.holdfast.swarm.core.finding.FindingCode.SPLIT_BRAIN_RISK;
import static dev.holdfast.swarm.core.finding.FindingCode.SUBNET_OVERLAP;
import static dev.holdfast.swarm.core.finding.FindingCode.SWARM_NODE_UNHEALTHY;
import static dev.holdfast.swarm.core.finding.FindingCode.SWARM_NO_LEADER;
import static dev.holdfast.swarm.core.finding.FindingCode.TEMPORARY_PIN;
import static dev.holdfast.swarm.core.finding.FindingCode.TWO_LEADERS;
import static dev.holdfast.swarm.core.finding.FindingCode.TWO_MASTERS;
import static dev.holdfast.swarm.core.finding.FindingCode.VIP_CONFLICT;
import static dev.holdfast.swarm.core.finding.FindingCode.VIP_LABEL_MISPLACED;
import static dev.holdfast.swarm.core.finding.FindingCode.VIP_NOT_SERVED;
import static dev.holdfast.swarm.core.finding.FindingCode.VOLUME_SHARED;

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
        /**
         * The subject of the cause is the whole Swarm. Some codes can have either subject: {@code SWARM_NO_LEADER}
         * names a host instead if that host has no contact with a leader that another host can reach.
         */
        WHOLE_SWARM,

        /** Like {@link #WHOLE_SWARM}, for an effect that concerns the whole Swarm or a lost host. */
        WHOLE_SWARM_OR_HOST,
        /** The subject of the cause is the subject of the effect, or is listed in its {@code failsOn}. */
        SAME_SUBJECT,
        /** The cause lists the subject of the effect in its own {@code failsOn}. */
        LISTED_BY_CAUSE,
        /** The same host reported both findings. */
        SAME_HOST
    }

    /**
     * States that a finding with one of the {@code causes} codes can explain the {@code effects} codes. For example,
     * the second of the {@link #LINKS} reads: a failure of a host explains NODE_DOWN and OVERLAY_BROKEN of the same
     * host.
     */
    private record Link(Set<FindingCode> causes, Match match, Set<FindingCode> effects) {
        Link(Set<FindingCode> causes, Match match, FindingCode... effects) {
            this(causes, match, Set.of(effects));
        }

        boolean explains(Finding cause, Finding effect) {
            // Severities are declared from the most severe to the least.
            boolean effectIsMoreSevere = cause.severity().compareTo(effect.severity()) > 0;
            if (!causes.contains(cause.code()) || effectIsMoreSevere) {
                return false;
            }
            return switch (match) {
                case ALWAYS -> true;
                case WHOLE_SWARM -> cause.subject().equals(Finding.SWARM);

                case WHOLE_SWARM_OR_HOST ->
                    cause.subject().equals(Finding.SWARM)
                            && (effect.subject().equals(Finding.SWARM)
                                    || !effect.failsOn().isEmpty());
                case SAME_SUBJECT ->
                    cause.subject().equals(effect.subject()) || effect.failsOn().contains(cause.subject());
                case LISTED_BY_CAUSE -> cause.failsOn().contains(effect.subject());
                case SAME_HOST -> cause.host().equals(effect.host());
            };
        }
    }

    private static final Set<FindingCode> DOCKER_FAILURES = Set.of(DOCKER_DOWN, SWARM_NODE_UNHEALTHY, SWARM_NO_LEADER);
    private static final Set<FindingCode> HOST_FAILURES =
            Set.of(HOST_UNREACHABLE, DOCKER_DOWN, SWARM_NODE_UNHEALTHY, SWARM_NO_LEADER);
    private static final Set<FindingCode> LEADER_FAILURES = Set.of(TWO_LEADERS, SWARM_NO_LEADER);

    /** The symptoms of a Swarm that has lost a node. */
    private static final Set<FindingCode> LOST_NODE_SYMPTOMS = Set.of(
            NO_FAULT_TOLERANCE, SERVICE_DEGRADED, JOB_FAILED, SERVICE_STARTING, SERVICE_UNREACHABLE, REPAIR_BLOCKED);

    /** The symptoms of a lost host that can appear before Swarm marks its node as down. */
    private static final Set<FindingCode> LOST_HOST_SYMPTOMS = Set.of(
            DATA_HOST_UNAVAILABLE,
            TEMPORARY_PIN,
            NODE_ON_HOLD,
            NODE_NOT_REMOVED,
            NO_FAULT_TOLERANCE,
            SERVICE_STARTING,
            CHECK_PENDING);

    /** The known links in order of precedence. The first match determines the cause of a finding. */
    private static final List<Link> LINKS = List.of(
            // An old container comes first, because the remedies of these effects would start a task on its volume.
            new Link(Set.of(VOLUME_SHARED), Match.SAME_SUBJECT, CONTAINER_LEFT_RUNNING),
            new Link(
                    Set.of(VOLUME_SHARED, CONTAINER_LEFT_RUNNING),
                    Match.LISTED_BY_CAUSE,
                    DATA_LEFT_BEHIND,
                    DATA_HOST_UNAVAILABLE,
                    SERVICE_NOT_PINNED,
                    SERVICE_DEGRADED,
                    SERVICE_UNREACHABLE,
                    JOB_FAILED),
            // The only manager is broken. It considers all other nodes to be down, although the fault is its own.
            new Link(
                    Set.of(SWARM_NODE_UNHEALTHY),
                    Match.WHOLE_SWARM,
                    NODE_DOWN,
                    OVERLAY_BROKEN,
                    OVERLAY_PACKETS_LOST,
                    SERVICE_UNREACHABLE),
            // Failures of one host.
            new Link(HOST_FAILURES, Match.SAME_SUBJECT, NODE_DOWN, OVERLAY_BROKEN),
            new Link(Set.of(SWARM_NODE_UNHEALTHY), Match.SAME_SUBJECT, DOCKER_DOWN, SWARM_NO_LEADER),
            new Link(DOCKER_FAILURES, Match.SAME_HOST, INSTANCE_FAULT, REPAIR_BLOCKED, RECOVERY_BLOCKED),
            new Link(Set.of(DOCKER_DOWN), Match.ALWAYS, DOCKER_SOCKET_MISSING, DOCKER_SOCKET_INACCESSIBLE),
            // Only one of two hosts with the same name is asked for its status, so the other seems to be missing.
            new Link(Set.of(DUPLICATE_NAME), Match.SAME_SUBJECT, HOST_UNREACHABLE),
            new Link(Set.of(DUPLICATE_NAME), Match.ALWAYS, HOST_NOT_JOINED),
            // Failures of the Swarm.
            new Link(Set.of(TWO_LEADERS), Match.ALWAYS, HOST_UNREACHABLE, DOCKER_DOWN, SWARM_NO_LEADER),
            new Link(Set.of(HOST_UNREACHABLE, DOCKER_DOWN, SWARM_NODE_UNHEALTHY), Match.SAME_SUBJECT, SWARM_NO_LEADER),
            new Link(Set.of(SWARM_NO_LEADER), Match.WHOLE_SWARM, SWARM_NO_LEADER),
            new Link(LEADER_FAILURES, Match.WHOLE_SWARM, NODE_DOWN, OVERLAY_BROKEN),
            new Link(
                    LEADER_FAILURES,
                    Match.WHOLE_SWARM,
                    RECOVERY_BLOCKED,
                    DATA_HOST_UNAVAILABLE,
                    TEMPORARY_PIN,
                    NODE_ON_HOLD),
            new Link(LEADER_FAILURES, Match.WHOLE_SWARM_OR_HOST, LOST_NODE_SYMPTOMS),
            new Link(Set.of(TWO_LEADERS), Match.ALWAYS, FORCED_EXTERNALLY, SPLIT_BRAIN_RISK),
            new Link(Set.of(DATA_HOST_UNAVAILABLE), Match.SAME_SUBJECT, SERVICE_DEGRADED, JOB_FAILED),
            new Link(Set.of(NODE_DOWN), Match.SAME_SUBJECT, LOST_NODE_SYMPTOMS),
            new Link(Set.of(NODE_DOWN), Match.SAME_SUBJECT, LOST_HOST_SYMPTOMS),
            new Link(HOST_FAILURES, Match.SAME_SUBJECT, LOST_HOST_SYMPTOMS),
            new Link(Set.of(NODE_NOT_REMOVED), Match.SAME_SUBJECT, NO_FAULT_TOLERANCE),
            // A manual --force-new-cluster is listed under the damage that it has done.
            new Link(Set.of(FORCED_DESPITE_QUORUM), Match.ALWAYS, FORCED_EXTERNALLY),
            new Link(Set.of(FORCED_EXTERNALLY), Match.ALWAYS, NO_FAULT_TOLERANCE),
            // Services.
            new Link(Set.of(FIREWALL_DROPS, LARGE_PACKETS_LOST), Match.ALWAYS, OVERLAY_PACKETS_LOST),
            new Link(Set.of(SUBNET_OVERLAP), Match.LISTED_BY_CAUSE, SERVICE_UNREACHABLE),
            new Link(Set.of(SUBNET_OVERLAP), Match.ALWAYS, PORTS_UNREACHABLE),
            new Link(
                    Set.of(DOCKER_RULES_MISSING, OVERLAY_PACKETS_LOST, OVERLAY_BROKEN),
                    Match.SAME_SUBJECT,
                    SERVICE_UNREACHABLE,
                    PORTS_UNREACHABLE,
                    REPAIR_BLOCKED),
            new Link(Set.of(DOCKER_RULES_MISSING), Match.SAME_SUBJECT, SERVICE_DEGRADED, JOB_FAILED),
            new Link(Set.of(SERVICE_DEGRADED), Match.SAME_SUBJECT, SERVICE_UNREACHABLE),
            // One manager may still be waiting for a service to start when another already reports it as failed.
            new Link(Set.of(SERVICE_DEGRADED, JOB_FAILED, DATA_HOST_UNAVAILABLE), Match.SAME_SUBJECT, SERVICE_STARTING),
            // VIPs.
            new Link(Set.of(SERVICE_DEGRADED, SERVICE_UNREACHABLE), Match.SAME_SUBJECT, PORTS_UNREACHABLE),
            new Link(Set.of(VIP_NOT_SERVED), Match.SAME_SUBJECT, VIP_LABEL_MISPLACED),
            new Link(
                    Set.of(TWO_MASTERS),
                    Match.LISTED_BY_CAUSE,
                    VIP_CONFLICT,
                    ADVERTISEMENTS_REJECTED,
                    ADVERTISEMENTS_REWRITTEN),
            // It is not known which VIPs a host could take over if it does not report.
            new Link(Set.of(HOST_UNREACHABLE, HOST_NOT_JOINED), Match.ALWAYS, NO_FAILOVER_TARGET),
            new Link(Set.of(INSTANCE_FAULT), Match.SAME_SUBJECT, NO_FAILOVER_TARGET));

    /** The effects that the remedy of their cause does not fix. They stay visible, and keep their own remedy. */
    private static final Set<FindingCode> OBSTACLES = Set.of(
            SWARM_NO_LEADER,
            DOCKER_DOWN,
            REPAIR_BLOCKED,
            RECOVERY_BLOCKED,
            VIP_LABEL_MISPLACED,
            ADVERTISEMENTS_REJECTED,
            ADVERTISEMENTS_REWRITTEN);

    private RootCauses() {}

    /**
     * Returns the root causes, each with its effects attached. They are sorted by severity. Within a severity, an
     * unhealthy Swarm node comes first, and faults of individual services come last. If several hosts report the same
     * finding, only the first host's report is kept.
     */
    public static List<Finding> group(List<Finding> reported) {
        List<Finding> findings = flattenAndDeduplicate(reported);
        Map<Finding, Finding> causeByEffect = findDirectCauses(findings);
        Map<Finding, List<Finding>> effectsByRoot = findings.stream()
                .filter(causeByEffect::containsKey)
                .collect(Collectors.groupingBy(finding -> findRoot(finding, causeByEffect)));
        return findings.stream()
                .filter(finding -> !causeByEffect.containsKey(finding))
                .map(finding -> attachEffects(finding, effectsByRoot.getOrDefault(finding, List.of())))
                .sorted(Comparator.comparing(Finding::severity)
                        .thenComparing(cause -> cause.code() != SWARM_NODE_UNHEALTHY)
                        .thenComparing(cause -> cause.code().isServiceFault()))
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

    /** Maps each finding that has a cause to that cause, which may in turn be the effect of another finding. */
    private static Map<Finding, Finding> findDirectCauses(List<Finding> findings) {
        Map<Finding, Finding> causeByEffect = new HashMap<>();
        for (Finding effect : findings) {
            Optional<Finding> cause = possibleCauses(effect, findings)
                    .filter(candidate -> !wouldCloseCycle(candidate, effect, causeByEffect))
                    .findFirst();
            if (cause.isPresent()) {
                causeByEffect.put(effect, cause.get());
            }
        }
        return causeByEffect;
    }

    private static boolean wouldCloseCycle(Finding cause, Finding effect, Map<Finding, Finding> causeByEffect) {
        return findRoot(cause, causeByEffect).equals(effect);
    }

    /** Attaches the effects to their cause. The remedy of the cause replaces theirs, unless they need their own. */
    private static Finding attachEffects(Finding cause, List<Finding> effects) {
        // In a split-brain, each side considers the other side lost, so following the remedies of the effects would do
        // harm. Likewise, a host that only seems missing because it has a clone must not be removed.
        boolean misleads = cause.code() == TWO_LEADERS || cause.code() == DUPLICATE_NAME;
        return cause.withEffects(effects.stream()
                .map(effect -> !misleads && needsOwnRemedy(effect, cause) ? effect : effect.withRemedy(List.of()))
                .toList());
    }

    /**
     * Returns whether the remedy of the cause leaves the effect unfixed: the effect is one of the {@link #OBSTACLES},
     * or is the same kind of problem with a different remedy, such as a second unreachable host.
     */
    private static boolean needsOwnRemedy(Finding effect, Finding cause) {
        return OBSTACLES.contains(effect.code())
                || (effect.code() == cause.code() && !effect.remedy().equals(cause.remedy()));
    }

    /** Returns whether an effect tells the operator more than its cause and the effects before it do. */
    static boolean addsTo(Finding cause, Finding effect) {
        if (cause.flatten()
                .takeWhile(other -> !other.equals(effect))
                .anyMatch(earlier -> earlier.text().equals(effect.text()))) {
            return false;
        }
        return switch (effect.code()) {
            case HOST_UNREACHABLE, DATA_HOST_UNAVAILABLE, DATA_LEFT_BEHIND -> true;
            // Each service is shown once, with its most specific finding.
            case SERVICE_DEGRADED, JOB_FAILED -> !groupContains(cause, DATA_HOST_UNAVAILABLE, effect);
            // Show a complete outage always, and a partial one only if a lost host or node has caused it and the
            // service is not already shown as degraded.
            case SERVICE_UNREACHABLE ->
                effect.outage()
                        || ((HOST_FAILURES.contains(cause.code()) || cause.code() == NODE_DOWN)
                                && !groupContains(cause, SERVICE_DEGRADED, effect));
            default -> OBSTACLES.contains(effect.code()) || effect.code() == cause.code();
        };
    }

    /**
     * Returns whether the cause, or one of its effects, has the given code and the same subject as {@code effect}. A
     * note does not count if {@code effect} is a warning or an error.
     */
    private static boolean groupContains(Finding cause, FindingCode code, Finding effect) {
        return cause.flatten()
                .filter(other -> other.isProblem() || !effect.isProblem())
                .anyMatch(other -> other.code() == code && other.subject().equals(effect.subject()));
    }

    /**
     * Returns the candidate causes in order of precedence. The fallback is an earlier finding of the same failure,
     * so that, for example, a hook that fails on all hosts yields one entry.
     */
    private static Stream<Finding> possibleCauses(Finding effect, List<Finding> findings) {
        Stream<Finding> linked = LINKS.stream()
                .filter(link -> link.effects().contains(effect.code()))
                .flatMap(link -> findings.stream().filter(cause -> link.explains(cause, effect)));
        Stream<Finding> earlierDuplicates = findings.stream()
                .takeWhile(other -> !other.equals(effect))
                .filter(other -> isSameFailure(other, effect));
        return Stream.concat(linked, earlierDuplicates);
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
        return first.subject().equals(second.subject()) || first.code() == HOST_UNREACHABLE;
    }

    private static Finding findRoot(Finding finding, Map<Finding, Finding> causeByEffect) {
        Finding cause = causeByEffect.get(finding);
        return cause == null ? finding : findRoot(cause, causeByEffect);
    }
}
