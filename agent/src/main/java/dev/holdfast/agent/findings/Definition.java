package dev.holdfast.agent.findings;

import dev.holdfast.agent.findings.FindingCode.Scope;
import dev.holdfast.agent.findings.FindingCode.Severity;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/**
 * How a {@link FindingCode} behaves, as opposed to what it says. A definition starts with
 * {@link #error}, {@link #warning} or {@link #note}, and only states where it differs from the defaults.
 *
 * @param causes what the finding can be a consequence of, in order of precedence
 */
public record Definition(
        Severity severity, Scope scope, Delay delay, Evidence evidence, Set<Trait> traits, List<Cause> causes) {
    /**
     * How long a finding must last before it fires, like {@code for} in a Prometheus alerting rule. The exact times are
     * in {@code Delays}.
     */
    public enum Delay {
        /** About 40 s for an error. Two minutes for a warning, or if a recent change on a host may explain the error. */
        USUAL,
        NONE,
        /** About 15 s, for an error that is never transient, but may be about to turn into a worse one. */
        SHORT,
        /** Two minutes. */
        LONG,
        /** None if the cause is firing and too many managers are down for a quorum, and otherwise {@link #USUAL}. */
        NONE_WITHOUT_MAJORITY,
        /** None if the cause is firing, and otherwise {@link #LONG}. */
        LONG_WITHOUT_CAUSE
    }

    /**
     * What must be true before a problem counts as resolved. A finding also disappears if nobody can measure it any
     * longer, so choose the constant that describes when its detector is able to run.
     */
    public enum Evidence {
        /** The reporting host responds, and the state of the Swarm and of the subject is known. */
        SWARM,
        /** The reporting host responds. */
        REPORTER,
        /** Any manager can list the nodes and tasks, and the subject has been checked. */
        ANY_MANAGER,
        /** No condition, because the finding comes from comparing the hosts, which is always possible. */
        ANY_REPORT,
        /** The Swarm has a leader. */
        LEADER,
        /** The reporting host responds, and no recovery is restarting Docker. */
        DOCKER,
        /** Like {@link #SWARM}, and the subject is not waiting for a restart of Docker. */
        DOCKER_RESTART,
        /** The subject is a host that answers again, and is not just reported as rebooting or slow instead. */
        HOST_RETURN
    }

    /** The properties by which triage, grouping and alerting select findings, like labels in Prometheus. */
    public enum Trait {
        // What the finding is about

        /** Someone must act on this finding itself, so it stays visible under its cause, and keeps its remedy. */
        NEEDS_PERSON,
        /** More data can be damaged or lost until someone acts, so the alert is critical, and comes first. */
        ENDANGERS_DATA,
        /** The subject is a service that is down or degraded. All such faults of one service are one problem. */
        SERVICE_FAULT,
        /** The subject is the host name of a Swarm node. */
        ABOUT_NODE,
        /** The finding describes one host's connection to the others, so a change on any host can cause it. */
        BETWEEN_HOSTS,
        /** The finding warns that a failover or a recovery may not work. {@code holdfast check} lists it. */
        THREATENS_REDUNDANCY,

        // When Triage treats it as expected

        /** Every forced recovery causes the finding for a while. */
        EXPECTED_IN_RECOVERY,
        /** The finding is expected while its subject is in maintenance mode, is rebooting or has just joined. */
        EXPECTED_IN_ABSENCE,
        /** The finding is about the reporting host, so it is expected in maintenance mode, whatever its scope. */
        EXPECTED_IN_MAINTENANCE,
        /** An isolated host has this finding about hosts and services that may well be healthy. */
        EXPECTED_IN_ISOLATION,

        // How RootCauses groups it, and how it is announced

        /** The finding says more than its cause does, so it stays visible, although without its remedy. */
        SHOWN_UNDER_CAUSE,
        /** The usual remedies of its effects would do harm, so they are hidden, and the finding is listed first. */
        DISTORTS_EFFECTS,
        /** The finding shares its notifications with those about lost hosts, a lost quorum and its recovery. */
        HOST_INCIDENT,
        /** Holdfast has given up on a recovery, so the notification need not wait for its decision. */
        ENDS_RECOVERY
    }

    /** The condition under which a cause explains an effect, like {@code equal} in Alertmanager's inhibition rules. */
    enum Match {
        ALWAYS,
        /** The subject of the cause is the whole Swarm, rather than one host. */
        WHOLE_SWARM,
        /** Like {@link #WHOLE_SWARM}, for an effect that concerns the whole Swarm, or lists a host in {@code failsOn}. */
        WHOLE_SWARM_OR_HOST,
        /** The subject of the cause is the subject of the effect, or is listed in its {@code failsOn}. */
        SAME_SUBJECT,
        /** The cause lists the subject of the effect in its own {@code failsOn}. */
        LISTED_BY_CAUSE,
        /** The same host reported both findings. */
        SAME_HOST
    }

    /** States that a finding with the given code can explain the one that is being defined. */
    record Cause(FindingCode code, Match match) {
        boolean explains(Finding cause, Finding effect) {
            // Severities are declared from the most severe to the least.
            boolean effectIsMoreSevere = cause.severity().compareTo(effect.severity()) > 0;
            if (cause.code() != code || effectIsMoreSevere) {
                return false;
            }
            return switch (match) {
                case ALWAYS -> true;
                case WHOLE_SWARM -> cause.isAboutSwarm();
                case WHOLE_SWARM_OR_HOST ->
                    cause.isAboutSwarm()
                            && (effect.isAboutSwarm() || !effect.failsOn().isEmpty());
                case SAME_SUBJECT ->
                    cause.subject().equals(effect.subject()) || effect.failsOn().contains(cause.subject());
                case LISTED_BY_CAUSE -> cause.failsOn().contains(effect.subject());
                case SAME_HOST -> cause.host().equals(effect.host());
            };
        }
    }

    static Definition error() {
        return of(Severity.ERROR);
    }

    static Definition warning() {
        return of(Severity.WARNING);
    }

    static Definition note() {
        return of(Severity.NOTE);
    }

    private static Definition of(Severity severity) {
        return new Definition(severity, Scope.CLUSTER, Delay.USUAL, Evidence.SWARM, Set.of(), List.of());
    }

    /** Also changes the default evidence, because a problem of one host does not depend on the Swarm. */
    Definition scope(Scope newScope) {
        Evidence newEvidence = evidence == Evidence.SWARM ? Evidence.REPORTER : evidence;
        return new Definition(severity, newScope, delay, newEvidence, traits, causes);
    }

    Definition delay(Delay newDelay) {
        return new Definition(severity, scope, newDelay, evidence, traits, causes);
    }

    Definition evidence(Evidence newEvidence) {
        return new Definition(severity, scope, delay, newEvidence, traits, causes);
    }

    Definition is(Trait... newTraits) {
        return new Definition(severity, scope, delay, evidence, Set.of(newTraits), causes);
    }

    Definition causedBy(Match match, FindingCode... codes) {
        Stream<Cause> added = Stream.of(codes).map(code -> new Cause(code, match));
        return new Definition(
                severity,
                scope,
                delay,
                evidence,
                traits,
                Stream.concat(causes.stream(), added).toList());
    }
}
