package dev.holdfast.agent.findings;

import static dev.holdfast.agent.findings.Definition.Match.ALWAYS;
import static dev.holdfast.agent.findings.Definition.Match.LISTED_BY_CAUSE;
import static dev.holdfast.agent.findings.Definition.Match.SAME_HOST;
import static dev.holdfast.agent.findings.Definition.Match.SAME_SUBJECT;
import static dev.holdfast.agent.findings.Definition.Match.WHOLE_SWARM;
import static dev.holdfast.agent.findings.Definition.Match.WHOLE_SWARM_OR_HOST;
import static dev.holdfast.agent.findings.Definition.Trait.ABOUT_NODE;
import static dev.holdfast.agent.findings.Definition.Trait.BETWEEN_HOSTS;
import static dev.holdfast.agent.findings.Definition.Trait.DISTORTS_EFFECTS;
import static dev.holdfast.agent.findings.Definition.Trait.ENDANGERS_DATA;
import static dev.holdfast.agent.findings.Definition.Trait.ENDS_RECOVERY;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_ABSENCE;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_ISOLATION;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_MAINTENANCE;
import static dev.holdfast.agent.findings.Definition.Trait.EXPECTED_IN_RECOVERY;
import static dev.holdfast.agent.findings.Definition.Trait.HOST_INCIDENT;
import static dev.holdfast.agent.findings.Definition.Trait.NEEDS_PERSON;
import static dev.holdfast.agent.findings.Definition.Trait.SERVICE_FAULT;
import static dev.holdfast.agent.findings.Definition.Trait.SHOWN_UNDER_CAUSE;
import static dev.holdfast.agent.findings.Definition.Trait.THREATENS_REDUNDANCY;
import static dev.holdfast.agent.findings.Definition.error;
import static dev.holdfast.agent.findings.Definition.note;
import static dev.holdfast.agent.findings.Definition.warning;

import dev.holdfast.agent.findings.Definition.Delay;
import dev.holdfast.agent.findings.Definition.Evidence;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.util.List;
import java.util.stream.Stream;

/**
 * The kinds of problem that Holdfast reports, and how each of them behaves (see {@link Definition}). Users know a code
 * by its {@link #label}, which also names the file with its description, message and runbook (see {@link Catalog}).
 *
 * <p>A constant must follow all of its causes, which rules out cycles.
 */
// The definitions are immutable, but Error Prone cannot tell that from their collections.
@SuppressWarnings("ImmutableEnumChecker")
public enum FindingCode implements LabeledEnum {
    // Hosts and their agents

    DUPLICATE_NAME(error().is(DISTORTS_EFFECTS)),
    SWARM_DIVERGED(error().is(NEEDS_PERSON, ENDANGERS_DATA, DISTORTS_EFFECTS)
            .delay(Delay.SHORT)
            .evidence(Evidence.REPORTER)),
    TWO_LEADERS(error().is(DISTORTS_EFFECTS, NEEDS_PERSON, ENDANGERS_DATA).evidence(Evidence.LEADER)),
    HOST_UNREACHABLE(error().is(HOST_INCIDENT, SHOWN_UNDER_CAUSE)
            .delay(Delay.LONG)
            .evidence(Evidence.HOST_RETURN)
            .causedBy(SAME_SUBJECT, DUPLICATE_NAME)
            .causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS)),
    HOST_SLOW(warning().evidence(Evidence.ANY_REPORT)),
    HOST_NOT_JOINED(warning().causedBy(ALWAYS, DUPLICATE_NAME)),
    AGENT_INCOMPATIBLE(warning()),
    AGENT_NOT_RUNNING(error()),
    HOST_IN_MAINTENANCE(note()),
    CLOCK_SKEW(warning()),

    // Docker and the Swarm's quorum

    DIFFERENT_SWARM(error().is(NEEDS_PERSON).delay(Delay.SHORT).evidence(Evidence.REPORTER)),
    SWARM_NODE_UNHEALTHY(error().is(NEEDS_PERSON, EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE)),
    DOCKER_DOWN(error().is(NEEDS_PERSON, EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE)
            .evidence(Evidence.DOCKER)
            .causedBy(SAME_SUBJECT, SWARM_NODE_UNHEALTHY)
            .causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS)),
    SWARM_NO_LEADER(error().is(NEEDS_PERSON, HOST_INCIDENT, BETWEEN_HOSTS, EXPECTED_IN_RECOVERY)
            .delay(Delay.NONE_WITHOUT_MAJORITY)
            .evidence(Evidence.LEADER)
            .causedBy(SAME_SUBJECT, SWARM_NODE_UNHEALTHY)
            .causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS)
            .causedBy(SAME_SUBJECT, HOST_UNREACHABLE, DOCKER_DOWN, DIFFERENT_SWARM)),
    NODE_DOWN(error().is(ABOUT_NODE, BETWEEN_HOSTS, EXPECTED_IN_ABSENCE, EXPECTED_IN_ISOLATION)
            .evidence(Evidence.ANY_MANAGER)
            .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
            .causedBy(SAME_SUBJECT, hostFailures())
            .causedBy(WHOLE_SWARM, leaderFailures())),
    NODE_NOT_REMOVED(warning().causedBy(SAME_SUBJECT, lostNode())),
    CHECK_PENDING(note().is(ABOUT_NODE, EXPECTED_IN_ABSENCE).causedBy(SAME_SUBJECT, lostNode())),

    // Quorum recovery

    RECOVERY_BLOCKED(warning()
            .scope(Scope.HOST)
            .is(NEEDS_PERSON, THREATENS_REDUNDANCY)
            .evidence(Evidence.SWARM)
            .causedBy(SAME_HOST, dockerFailures())
            .causedBy(WHOLE_SWARM, leaderFailures())),
    RECOVERY_IN_PROGRESS(note()),

    // The Swarm stays broken until someone acts on this or one of the next two, so a delay would gain nothing.
    FENCE_CHECK_FAILED(error().is(NEEDS_PERSON, HOST_INCIDENT, ENDS_RECOVERY)
            .delay(Delay.NONE)
            .evidence(Evidence.LEADER)),
    RECOVERY_FAILED(error().is(NEEDS_PERSON, HOST_INCIDENT, ENDS_RECOVERY)
            .delay(Delay.NONE)
            .evidence(Evidence.LEADER)),
    RECOVERY_INCOMPLETE(error().is(NEEDS_PERSON, HOST_INCIDENT, ENDS_RECOVERY)
            .delay(Delay.NONE)
            .evidence(Evidence.DOCKER_RESTART)),
    RESTART_PENDING(warning()),
    MANAGERS_QUARANTINED(note()),
    QUARANTINE_STUCK(error().is(NEEDS_PERSON).delay(Delay.SHORT).evidence(Evidence.REPORTER)),
    FORCED_EXTERNALLY(warning().causedBy(ALWAYS, SWARM_DIVERGED, TWO_LEADERS)),
    NO_FAULT_TOLERANCE(warning()
            .is(THREATENS_REDUNDANCY)
            .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
            .causedBy(SAME_SUBJECT, lostNode())
            .causedBy(SAME_SUBJECT, NODE_NOT_REMOVED)
            .causedBy(ALWAYS, FORCED_EXTERNALLY)),

    // The network between the hosts

    FIREWALL_DROPS(error().scope(Scope.DOCTOR)),
    LARGE_PACKETS_LOST(error().scope(Scope.DOCTOR)),
    OVERLAY_BROKEN(error().is(
                    ABOUT_NODE,
                    BETWEEN_HOSTS,
                    EXPECTED_IN_ABSENCE,
                    EXPECTED_IN_ISOLATION,
                    EXPECTED_IN_RECOVERY,
                    EXPECTED_IN_MAINTENANCE)
            .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
            .causedBy(SAME_SUBJECT, hostFailures())
            .causedBy(WHOLE_SWARM, leaderFailures())),
    OVERLAY_PACKETS_LOST(error().is(ABOUT_NODE, BETWEEN_HOSTS, EXPECTED_IN_ABSENCE, EXPECTED_IN_ISOLATION)
            .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
            .causedBy(LISTED_BY_CAUSE, FIREWALL_DROPS, LARGE_PACKETS_LOST)),
    DOCKER_RULES_MISSING(error().is(ABOUT_NODE, EXPECTED_IN_ABSENCE, EXPECTED_IN_RECOVERY)),
    DUPLICATE_OVERLAY_ADDRESS(error().scope(Scope.HOST).evidence(Evidence.SWARM)),
    SPLIT_BRAIN_DUPLICATE_ADDRESS(error().is(ENDANGERS_DATA).evidence(Evidence.REPORTER)),
    SUBNET_OVERLAP(error()),
    REPAIR_BLOCKED(warning()
            .scope(Scope.HOST)
            .is(NEEDS_PERSON)
            .delay(Delay.NONE_WITHOUT_MAJORITY)
            .evidence(Evidence.LEADER)
            .causedBy(SAME_HOST, dockerFailures())
            .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
            .causedBy(SAME_SUBJECT, NODE_DOWN)
            .causedBy(SAME_SUBJECT, networkFailures())),

    // Stateful services

    // The harm is already done, so a delay would gain nothing. A short overlap has usually ended, and become a
    // warning, before its notification is sent.
    VOLUME_SHARED(error().is(NEEDS_PERSON, ENDANGERS_DATA).delay(Delay.NONE)),

    // The delay lets one notification cover a replacement that starts on the same volume, but ends before the
    // consequences are announced.
    CONTAINER_LEFT_RUNNING(error().is(ENDANGERS_DATA).delay(Delay.SHORT).causedBy(SAME_SUBJECT, VOLUME_SHARED)),

    // Unless a lost host is the cause, the host may only have been drained in preparation for maintenance.
    DATA_HOST_UNAVAILABLE(error().is(SERVICE_FAULT, SHOWN_UNDER_CAUSE)
            .delay(Delay.LONG_WITHOUT_CAUSE)
            .evidence(Evidence.ANY_MANAGER)
            .causedBy(LISTED_BY_CAUSE, oldContainers())
            .causedBy(WHOLE_SWARM, leaderFailures())
            .causedBy(SAME_SUBJECT, lostNode())),
    DATA_LEFT_BEHIND(
            error().is(ENDANGERS_DATA, SHOWN_UNDER_CAUSE).delay(Delay.NONE).causedBy(LISTED_BY_CAUSE, oldContainers())),

    VOLUME_REPLACED(
            error().is(NEEDS_PERSON, ENDANGERS_DATA).delay(Delay.NONE).causedBy(SAME_SUBJECT, DATA_LEFT_BEHIND)),
    VOLUME_MISPLACED(warning()),
    // The warning is only useful before the node returns.
    NODE_RETURN_UNPROTECTED(warning().is(ABOUT_NODE, EXPECTED_IN_ABSENCE).delay(Delay.NONE)),
    NODE_ON_HOLD(note().is(ABOUT_NODE).causedBy(WHOLE_SWARM, leaderFailures()).causedBy(SAME_SUBJECT, lostNode())),
    TEMPORARY_PIN(note().causedBy(WHOLE_SWARM, leaderFailures()).causedBy(SAME_SUBJECT, lostNode())),
    SERVICE_NOT_PINNED(warning().causedBy(LISTED_BY_CAUSE, oldContainers()).causedBy(SAME_SUBJECT, DATA_LEFT_BEHIND)),
    PIN_NOT_IN_STACK_FILE(note()),

    // Services

    SWARM_TOO_LARGE(error().is(NEEDS_PERSON).evidence(Evidence.ANY_MANAGER)),
    SERVICE_DEGRADED(error().is(SERVICE_FAULT, SHOWN_UNDER_CAUSE, EXPECTED_IN_RECOVERY)
            .evidence(Evidence.ANY_MANAGER)
            .causedBy(LISTED_BY_CAUSE, oldContainers())
            .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
            .causedBy(SAME_SUBJECT, DATA_HOST_UNAVAILABLE, NODE_DOWN, DOCKER_RULES_MISSING)),
    JOB_FAILED(warning()
            .is(SERVICE_FAULT, SHOWN_UNDER_CAUSE, EXPECTED_IN_RECOVERY)
            .evidence(Evidence.ANY_MANAGER)
            .causedBy(LISTED_BY_CAUSE, oldContainers())
            .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
            .causedBy(SAME_SUBJECT, DATA_HOST_UNAVAILABLE, NODE_DOWN, DOCKER_RULES_MISSING)),
    SERVICE_UNREACHABLE(error().is(SERVICE_FAULT, EXPECTED_IN_ISOLATION, EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE)
            .causedBy(LISTED_BY_CAUSE, oldContainers())
            .causedBy(WHOLE_SWARM, SWARM_NODE_UNHEALTHY)
            .causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
            .causedBy(SAME_SUBJECT, NODE_DOWN)
            .causedBy(LISTED_BY_CAUSE, SUBNET_OVERLAP)
            .causedBy(SAME_SUBJECT, networkFailures())
            .causedBy(SAME_SUBJECT, SERVICE_DEGRADED)),

    // One manager may still be waiting for a service to start when another already reports it as failed.
    SERVICE_STARTING(note().causedBy(WHOLE_SWARM_OR_HOST, leaderFailures())
            .causedBy(SAME_SUBJECT, lostNode())
            .causedBy(SAME_SUBJECT, SERVICE_DEGRADED, JOB_FAILED, DATA_HOST_UNAVAILABLE)),
    PORT_UNUSED(note()),
    PORT_NOT_AT_VIP(warning()),

    // VIPs

    TWO_MASTERS(error().is(NEEDS_PERSON).evidence(Evidence.ANY_REPORT)),
    VIP_CONFLICT(error().scope(Scope.HOST).causedBy(LISTED_BY_CAUSE, TWO_MASTERS)),
    ADVERTISEMENTS_REJECTED(error().scope(Scope.HOST).is(NEEDS_PERSON).causedBy(LISTED_BY_CAUSE, TWO_MASTERS)),
    ADVERTISEMENTS_REWRITTEN(error().scope(Scope.HOST).is(NEEDS_PERSON).causedBy(LISTED_BY_CAUSE, TWO_MASTERS)),
    ADVERTISEMENTS_UNSIGNED(warning()),
    NO_MASTER(error().evidence(Evidence.ANY_REPORT)),
    INSTANCE_FAULT(warning().scope(Scope.HOST).causedBy(SAME_HOST, dockerFailures())),

    // It is not known which VIPs a host could take over if it does not report.
    NO_FAILOVER_TARGET(warning()
            .is(THREATENS_REDUNDANCY)
            .causedBy(ALWAYS, HOST_UNREACHABLE, HOST_NOT_JOINED)
            .causedBy(SAME_SUBJECT, INSTANCE_FAULT)),
    WEIGHT_TOO_SMALL(warning().is(THREATENS_REDUNDANCY)),

    // Service VIPs

    VIP_NOT_SERVED(error()),
    PROXY_STOPPED(error().is(EXPECTED_IN_RECOVERY, EXPECTED_IN_MAINTENANCE, EXPECTED_IN_ISOLATION)
            .evidence(Evidence.DOCKER)),
    HEALTH_CHECK_FAILS(error()),
    PORTS_UNREACHABLE(warning()
            .is(EXPECTED_IN_MAINTENANCE)
            .causedBy(ALWAYS, SUBNET_OVERLAP)
            .causedBy(SAME_SUBJECT, networkFailures())
            .causedBy(SAME_SUBJECT, SERVICE_DEGRADED, SERVICE_UNREACHABLE)),
    VIP_UNUSABLE(warning().is(EXPECTED_IN_MAINTENANCE)),
    VIP_NOT_ALLOWED(warning()),
    VIP_LABEL_MISPLACED(warning().is(NEEDS_PERSON).causedBy(SAME_SUBJECT, VIP_NOT_SERVED)),
    VIP_PORT_NOT_PUBLISHED(warning()),
    VIP_CLAIMED_TWICE(warning()),

    // The agent's configuration and surroundings

    CONFIGURATION_REJECTED(error().scope(Scope.HOST)),
    CONFIGURATION(warning().scope(Scope.HOST)),
    SCRIPT_INCOMPATIBLE(error().scope(Scope.HOST)),
    SETTING_DIFFERS(warning()),
    SETTINGS_UNRELIABLE(error().scope(Scope.HOST)),
    CONTAINER_MISCONFIGURED(error().scope(Scope.HOST)),
    CONTAINER_LIMITED(warning().scope(Scope.HOST)),
    HOOK_FAILED(warning().scope(Scope.HOST)),
    ALERTS_FAILING(warning().scope(Scope.HOST)),
    ALERTS_MISSING(warning()),
    HTTP_BIND_FAILED(warning().is(EXPECTED_IN_MAINTENANCE)),
    CHECK_FAILED(error()),
    OTHER(warning()),

    // The remaining checks of holdfast doctor

    CONFIGURATION_MISSING(error().scope(Scope.DOCTOR)),
    PASSWORD_READABLE(error().scope(Scope.DOCTOR)),
    PROXY_NOT_TRACKED(note().scope(Scope.DOCTOR)),
    WRONG_INTERFACE(error().scope(Scope.DOCTOR)),
    INTERFACE_DOWN(error().scope(Scope.DOCTOR)),
    WIFI_SETTINGS(warning().scope(Scope.DOCTOR)),
    PREFIX_MISMATCH(warning().scope(Scope.DOCTOR)),
    VIP_IS_SOURCE(warning().scope(Scope.DOCTOR)),
    VIP_LIFETIME_ADVERTISED(warning().scope(Scope.DOCTOR)),
    KERNEL_SETTING(error().scope(Scope.DOCTOR)),
    NETWORKD_REMOVES_VIP(warning().scope(Scope.DOCTOR)),
    VRID_IN_USE(error().scope(Scope.DOCTOR)),
    KEEPALIVED_CONFLICT(error().scope(Scope.DOCTOR)),
    DOCKER_SOCKET_INACCESSIBLE(error().scope(Scope.DOCTOR).causedBy(ALWAYS, DOCKER_DOWN)),
    DOCKER_SOCKET_RESTRICTED(error().scope(Scope.DOCTOR)),
    CAPABILITY_MISSING(error().scope(Scope.DOCTOR)),
    REAL_TIME_DENIED(warning().scope(Scope.DOCTOR));

    /** The severity of a finding, the most severe first. */
    public enum Severity implements LabeledEnum {
        /** Something does not work, or will not work when it is needed. */
        ERROR,
        /** Something may not work. */
        WARNING,
        /** A reminder, or something expected. It is shown, but causes no alert and fails no check. */
        NOTE
    }

    /** Where a finding is detected, which determines whether reports from several hosts describe the same problem. */
    public enum Scope {
        /** Reports with the same subject describe the same problem, whichever host they come from. */
        CLUSTER,
        /** The subject is local to a host, such as a hook, so each host's report is a separate problem. */
        HOST,
        /** Only {@code holdfast doctor} checks for the problem; the running agent does not. */
        DOCTOR
    }

    private final Definition definition;

    FindingCode(Definition definition) {
        this.definition = definition;
    }

    private static FindingCode[] hostFailures() {
        return new FindingCode[] {HOST_UNREACHABLE, DIFFERENT_SWARM, DOCKER_DOWN, SWARM_NODE_UNHEALTHY, SWARM_NO_LEADER
        };
    }

    /** Returns the signs of a lost node, including those that appear before Swarm marks it as down. */
    static FindingCode[] lostNode() {
        return Stream.concat(Stream.of(NODE_DOWN), Stream.of(hostFailures())).toArray(FindingCode[]::new);
    }

    private static FindingCode[] dockerFailures() {
        return new FindingCode[] {DIFFERENT_SWARM, DOCKER_DOWN, SWARM_NODE_UNHEALTHY, SWARM_NO_LEADER};
    }

    private static FindingCode[] leaderFailures() {
        return new FindingCode[] {SWARM_DIVERGED, TWO_LEADERS, SWARM_NO_LEADER};
    }

    private static FindingCode[] networkFailures() {
        return new FindingCode[] {DOCKER_RULES_MISSING, OVERLAY_PACKETS_LOST, OVERLAY_BROKEN};
    }

    /** These causes take precedence, because the remedies of their effects would start a task on the same volume. */
    private static FindingCode[] oldContainers() {
        return new FindingCode[] {VOLUME_SHARED, CONTAINER_LEFT_RUNNING};
    }

    /** Returns the code with the given label, or {@link #OTHER} if this version does not know the label. */
    public static FindingCode fromLabel(String label) {
        return LabeledEnum.parse(FindingCode.class, label).orElse(OTHER);
    }

    /** Returns whether this is a lost quorum, or a failure that takes a host's vote away. */
    public boolean concernsQuorum() {
        return List.of(hostFailures()).contains(this);
    }

    public Definition definition() {
        return definition;
    }

    public Severity severity() {
        return definition.severity();
    }

    public Scope scope() {
        return definition.scope();
    }

    public boolean is(Definition.Trait trait) {
        return definition.traits().contains(trait);
    }
}
