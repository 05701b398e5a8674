package dev.holdfast.agent.monitoring.history;

import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.core.finding.FindingCode;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.time.Duration;
import java.util.Optional;

/**
 * Something that one host has done or observed. The {@link EventLog} stores and replicates these, and
 * {@link Timeline} merges those of all hosts into the {@link Event}s that operators see.
 *
 * @param key identifies the subject, as {@code TYPE/NAME}; the start and the end of a problem share a key
 * @param text the sentence for the history; an event with an empty text is tracked but not shown
 * @param age the time between the event and its being written to the log
 * @param clientWait for a failover, how long the virtual address was unreachable; otherwise zero
 * @param receipt present if the event records the delivery of an alert to the receiver named by {@code key}
 */
record LocalEvent(
        Phase phase,
        Event.Kind kind,
        String key,
        String text,
        Duration age,
        Duration clientWait,
        Optional<DeliveryReceipt> receipt) {
    /** Key prefix for the loss of a host, followed by the name of the lost host. */
    static final String HOST_LOST_PREFIX = "host/";

    /** Key prefix for the loss of contact with all other hosts, followed by the name of the observing host. */
    static final String ALL_HOSTS_LOST_PREFIX = "alone/";

    /** Key prefix for a service that waits for the node with its data, followed by the service's name. */
    static final String SERVICE_WAITS_PREFIX = FindingCode.WAITS_FOR_HOST.label() + "/";

    /** The key of an outage of services. */
    static final String SERVICE_OUTAGE_KEY = "services";

    private static final int MAX_TEXT_LENGTH = 400;
    private static final int MAX_KEY_LENGTH = 300;

    /** How an event relates to other events with the same key. */
    enum Phase implements LabelledEnum {
        /** A one-off event without a duration. */
        ONE_OFF,
        /** The start of a problem, which other hosts may observe too. */
        START,
        /** The end of a problem. */
        END,
        /** This host has yielded a virtual address to another host, which may record the same move. */
        YIELD
    }

    LocalEvent {
        key = truncate(key, MAX_KEY_LENGTH);
        text = truncate(text, MAX_TEXT_LENGTH);
    }

    LocalEvent(Phase phase, Event.Kind kind, String key, String text, Duration age) {
        this(phase, kind, key, text, age, Duration.ZERO, Optional.empty());
    }

    static LocalEvent notice(String key, String text) {
        return new LocalEvent(Phase.ONE_OFF, Event.Kind.NOTICE, key, text, Duration.ZERO);
    }

    static LocalEvent delivered(String receiver, DeliveryReceipt receipt) {
        return new LocalEvent(
                Phase.ONE_OFF, Event.Kind.NOTICE, receiver, "", Duration.ZERO, Duration.ZERO, Optional.of(receipt));
    }

    private static String truncate(String text, int length) {
        return Printable.line(text.length() <= length ? text : text.substring(0, length - 3) + "...");
    }

    /** Returns the code of the finding that the key names, or {@link FindingCode#OTHER}. */
    FindingCode code() {
        return FindingCode.fromLabel(key.replaceFirst("/.*", ""));
    }

    LocalEvent backdatedBy(Duration time) {
        return new LocalEvent(phase, kind, key, text, age.plus(time), clientWait, receipt);
    }
}
