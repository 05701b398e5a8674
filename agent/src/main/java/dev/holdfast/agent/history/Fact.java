package dev.holdfast.agent.history;

import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * What one host has done or seen.
 *
 * @param text empty if it is not worth a line
 * @param age how long before it was written down it happened
 * @param clientWait for a failover, how long the address did not answer; otherwise zero
 * @param receipt present if the fact is that a message was delivered to the receiver named by {@code key}
 */
record Fact(
        Step step,
        Event.Kind kind,
        String key,
        String text,
        Duration age,
        Duration clientWait,
        @Nullable Receipt receipt) {
    /** The key of a lost host starts with this. */
    static final String HOST = "host/";

    /** So does that of a host which hears no other. */
    static final String ALONE = "alone/";

    /** And that of a service which waits for the host with its data. */
    static final String WAITS = Code.WAITS_FOR_HOST.label() + "/";

    /** The key of an outage of services. */
    static final String SERVICES = "services";

    private static final int MAX_TEXT = 400;
    private static final int MAX_KEY = 300;

    /** How it relates to other facts with its key. */
    enum Step implements LabelledEnum {
        /** Only this host can know it. */
        HAPPENS,
        /** Other hosts may see the same. */
        BEGINS,
        ENDS,
        /** This host has left an address to another, which may tell of that itself. */
        YIELDS
    }

    Fact {
        key = cut(key, MAX_KEY);
        text = cut(text, MAX_TEXT);
    }

    Fact(Step step, Event.Kind kind, String key, String text, Duration age) {
        this(step, kind, key, text, age, Duration.ZERO, null);
    }

    static Fact notice(String key, String text) {
        return new Fact(Step.HAPPENS, Event.Kind.NOTICE, key, text, Duration.ZERO);
    }

    static Fact delivered(String receiver, Receipt receipt) {
        return new Fact(Step.HAPPENS, Event.Kind.NOTICE, receiver, "", Duration.ZERO, Duration.ZERO, receipt);
    }

    private static String cut(String text, int length) {
        return Printable.line(text.length() <= length ? text : text.substring(0, length - 3) + "...");
    }

    /** Returns the code of the finding that the key names, or {@link Code#OTHER}. */
    Code code() {
        return Code.of(key.replaceFirst("/.*", ""));
    }

    Fact olderBy(Duration time) {
        return new Fact(step, kind, key, text, age.plus(time), clientWait, receipt);
    }
}
