package dev.holdfast.agent.monitoring.history;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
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
 * @param description the texts for the history; empty if the event is hidden, which means only tracked and replicated
 * @param age the time between the event and its being written to the log
 * @param clientWait for a failover, how long the virtual address was unreachable; otherwise zero
 * @param receipt present if the event records the delivery of an alert to the receiver named by {@code key}
 */
record LocalEvent(
        Phase phase,
        Event.Kind kind,
        String key,
        Optional<Description> description,
        Duration age,
        Duration clientWait,
        Optional<DeliveryReceipt> receipt) {

    private static final String HOST_LOST_PREFIX = "host/";
    private static final String ALL_HOSTS_LOST_PREFIX = "alone/";
    private static final String SERVICE_WAITS_PREFIX = FindingCode.WAITS_FOR_HOST.label() + "/";

    /** The key of an outage of services. */
    static final String SERVICE_OUTAGE_KEY = "services";

    private static final int MAX_KEY_LENGTH = 300;

    /** How an event relates to other events with the same key. */
    enum Phase implements LabelledEnum {
        /** A one-off event without a duration. */
        @JsonEnumDefaultValue
        ONE_OFF,
        /** The start of a problem, which other hosts may observe too. */
        START,
        /** The end of a problem. */
        END,
        /** This host has yielded a virtual address to another host, which may record the same move. */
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

    static LocalEvent notice(String key, Description description) {
        return new LocalEvent(Phase.ONE_OFF, Event.Kind.NOTICE, key, description, Duration.ZERO);
    }

    static LocalEvent agentStarted(String host, boolean justBooted) {
        return aboutHost(
                Event.Kind.AGENT_STARTED,
                host,
                "Holdfast starts on " + host + (justBooted ? ", which has just booted" : ""));
    }

    static LocalEvent agentStopped(String host) {
        return aboutHost(Event.Kind.AGENT_STOPPED, host, "Holdfast is stopped on " + host);
    }

    static LocalEvent maintenance(String host, boolean on) {
        return aboutHost(Event.Kind.MAINTENANCE, host, (on ? "Maintenance begins on " : "Maintenance ends on ") + host);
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

    /** Returns the key of the problem that one host is unreachable. */
    static String hostLostKey(String lostHost) {
        return HOST_LOST_PREFIX + lostHost;
    }

    /** Returns the key of the problem that a host has lost contact with all other hosts at once. */
    static String allHostsLostKey(String observer) {
        return ALL_HOSTS_LOST_PREFIX + observer;
    }

    boolean isHidden() {
        return description.isEmpty();
    }

    boolean isAboutLossOf(String host) {
        return key.equals(hostLostKey(host));
    }

    boolean isAboutLossOfAllHosts() {
        return key.startsWith(ALL_HOSTS_LOST_PREFIX);
    }

    /** Returns whether the event is about a service that waits for the lost node that has its data. */
    boolean isAboutWaitForDataNode() {
        return key.startsWith(SERVICE_WAITS_PREFIX);
    }

    /** Returns whether this host took over a virtual address from a MASTER that had stopped advertising. */
    boolean isFailover() {
        return clientWait.isPositive();
    }

    /** Returns the NAME part of the key, such as a host or a service. */
    String subject() {
        return key.substring(key.indexOf('/') + 1);
    }

    /** Returns the code of the finding that the key names, or {@link FindingCode#OTHER}. */
    FindingCode code() {
        return FindingCode.fromLabel(key.replaceFirst("/.*", ""));
    }

    LocalEvent backdatedBy(Duration time) {
        return new LocalEvent(phase, kind, key, description, age.plus(time), clientWait, receipt);
    }
}
