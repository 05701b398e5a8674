package dev.holdfast.agent.monitoring.history;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonInclude;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.monitoring.problems.Problem;
import dev.holdfast.agent.monitoring.problems.Transition;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Something that one host has done or observed. The {@link EventLog} stores and replicates these, and {@link Timeline}
 * merges those of all hosts into the {@link Event}s that operators see.
 *
 * @param key identifies the subject, as {@code TYPE/NAME}; the start and the end of a problem share a key
 * @param description the texts for the history, unless the event has a {@code finding}. An event with neither is
 *     replicated, but never shown
 * @param finding present if the event is the start or the end of a problem
 * @param age the time between the event and its being written to the log
 * @param clientWait for a failover, the time from the last advertisement of the previous MASTER to the takeover;
 *     otherwise zero
 * @param receipt present if the event records the delivery of an alert to the receiver named by {@code key}
 */
record LocalEvent(
        Phase phase,
        Event.Kind kind,
        String key,
        Optional<Description> description,
        @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<RecordedFinding> finding,
        Duration age,
        Duration clientWait,
        Optional<DeliveryReceipt> receipt) {

    private static final int MAX_KEY_LENGTH = 300;
    private static final String OUTCOME_PREFIX = "outcome/";

    /** How an event relates to other events with the same key. */
    enum Phase implements LabeledEnum {
        /** A one-off event without a duration. */
        @JsonEnumDefaultValue
        ONE_OFF,
        /** The start of a problem, which other hosts may observe too. */
        START,
        /**
         * The start of a problem, seen while at least half of the hosts were lost. The observer may have been isolated.
         */
        START_IN_MINORITY,
        /** The end of a problem. */
        END,
        /** The end of a problem that had gaps, or that ended while the agent was not running. Its duration is unknown. */
        END_UNTIMED,
        /** The start of an agent shortly after its host has booted. */
        BOOT,
        /** This host has yielded a VIP to another host, which may record the same move. */
        YIELD
    }

    LocalEvent {
        key = Printable.line(Printable.truncate(key, MAX_KEY_LENGTH));
    }

    LocalEvent(Phase phase, Event.Kind kind, String key, Description description, Duration age) {
        this(phase, kind, key, Optional.of(description), age);
    }

    LocalEvent(Phase phase, Event.Kind kind, String key, Optional<Description> description, Duration age) {
        this(phase, kind, key, description, age, Duration.ZERO, Optional.empty());
    }

    LocalEvent(
            Phase phase,
            Event.Kind kind,
            String key,
            Optional<Description> description,
            Duration age,
            Duration clientWait,
            Optional<DeliveryReceipt> receipt) {
        this(phase, kind, key, description, /* finding= */ Optional.empty(), age, clientWait, receipt);
    }

    static LocalEvent notice(String key, Description description) {
        return new LocalEvent(Phase.ONE_OFF, Event.Kind.NOTICE, key, description, Duration.ZERO);
    }

    /**
     * Returns an event that says how a recovery or a quarantine has turned out. Several hosts may record it under the
     * same name. It causes no notification, but the next one about the hosts includes it.
     */
    static LocalEvent outcome(String name, Description description, Duration age) {
        return new LocalEvent(Phase.ONE_OFF, Event.Kind.ACTED, OUTCOME_PREFIX + name, description, age);
    }

    static LocalEvent agentStarted(String host, boolean justBooted) {
        return new LocalEvent(
                justBooted ? Phase.BOOT : Phase.ONE_OFF,
                Event.Kind.AGENT_STARTED,
                "agent/" + host,
                Description.of(host, "Holdfast started on " + host + (justBooted ? " after a boot" : "")),
                Duration.ZERO);
    }

    static LocalEvent agentStopped(String host) {
        return aboutHost(Event.Kind.AGENT_STOPPED, host, "Holdfast was stopped on " + host);
    }

    static LocalEvent maintenance(String host, boolean on) {
        return aboutHost(Event.Kind.MAINTENANCE, host, host + (on ? " entered" : " left") + " maintenance mode");
    }

    private static LocalEvent aboutHost(Event.Kind kind, String host, String title) {
        return new LocalEvent(Phase.ONE_OFF, kind, "agent/" + host, Description.of(host, title), Duration.ZERO);
    }

    static LocalEvent delivered(String receiver, DeliveryReceipt receipt) {
        return new LocalEvent(
                Phase.ONE_OFF,
                Event.Kind.NOTICE,
                receiver,
                /* description= */ Optional.empty(),
                /* age= */ Duration.ZERO,
                /* clientWait= */ Duration.ZERO,
                Optional.of(receipt));
    }

    /** Returns the events that record a receipt of any size. */
    static List<LocalEvent> deliveredInParts(String receiver, DeliveryReceipt receipt) {
        return receipt.split().stream().map(part -> delivered(receiver, part)).toList();
    }

    /** Returns the event for the start or the end of a problem. */
    static LocalEvent of(Transition transition, boolean inMinority) {
        Finding finding = transition.problem().finding();
        boolean start = transition.isStart();
        // A lost host and a lost quorum have dedicated event kinds. HOST_BACK and QUORUM_BACK are only used for a
        // confirmed return, because the problem also ends when, for example, an operator forgets the host.
        boolean hasOwnKind = start || transition.returned();
        Event.Kind kind;
        if (hasOwnKind && finding.code() == FindingCode.HOST_UNREACHABLE) {
            kind = start ? Event.Kind.HOST_LOST : Event.Kind.HOST_BACK;
        } else if (hasOwnKind && Transition.isLostQuorum(finding)) {
            kind = start ? Event.Kind.QUORUM_LOST : Event.Kind.QUORUM_BACK;
        } else if (start) {
            kind = finding.isError() ? Event.Kind.ERROR : Event.Kind.WARNING;
        } else {
            kind = Event.Kind.RESOLVED;
        }
        Phase phase;
        if (start) {
            phase = inMinority ? Phase.START_IN_MINORITY : Phase.START;
        } else {
            phase = transition.continuous() ? Phase.END : Phase.END_UNTIMED;
        }
        return new LocalEvent(
                phase,
                kind,
                transition.problem().key(),
                /* description= */ Optional.empty(),
                Optional.of(RecordedFinding.of(transition.finding())),
                transition.age(),
                /* clientWait= */ Duration.ZERO,
                /* receipt= */ Optional.empty());
    }

    /** Returns the texts for the history, or empty if the event is never shown. */
    Optional<Description> describe() {
        boolean isStart = phase == Phase.START || phase == Phase.START_IN_MINORITY;
        return finding.map(RecordedFinding::toFinding)
                .map(found -> isStart
                        ? new Description(found.subject(), found.title(), Transition.detailOf(found))
                        : Description.of(found.subject(), Transition.describeEnd(found, found.title())))
                .or(() -> description);
    }

    boolean isOutcome() {
        return kind == Event.Kind.RECOVERED || key.startsWith(OUTCOME_PREFIX);
    }

    boolean isAboutLossOf(String host) {
        return key.equals(Problem.key(FindingCode.HOST_UNREACHABLE, host));
    }

    /** Returns whether this host took over a VIP from a MASTER that had stopped advertising. */
    boolean isFailover() {
        return clientWait.isPositive();
    }

    LocalEvent backdatedBy(Duration time) {
        return new LocalEvent(phase, kind, key, description, finding, age.plus(time), clientWait, receipt);
    }
}
