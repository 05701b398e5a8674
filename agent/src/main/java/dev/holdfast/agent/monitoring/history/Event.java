package dev.holdfast.agent.monitoring.history;

import com.fasterxml.jackson.annotation.JsonEnumDefaultValue;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import java.time.Instant;

/**
 * One line of the cluster's history, as shown by {@code holdfast history} and the status page. All hosts derive
 * the same events from their replicated event logs.
 *
 * @param at when the event happened, by the wall clock of {@code host}
 * @param key identifies the subject, such as {@code host/cube01}; the start and the end of a problem share a key
 * @param host the host that caused or observed the event
 */
public record Event(
        Instant at,
        Kind kind,
        String key,
        String host,
        @JsonUnwrapped Description description) {
    /** Returns the whole description in one line. */
    @JsonProperty
    public String text() {
        return description.text();
    }

    /** The severity of an event. */
    public enum Level implements LabeledEnum {
        ERROR,
        WARNING,
        INFO,
        /** A problem has ended. */
        OK
    }

    /** The type of an event, which also determines its severity. */
    public enum Kind implements LabeledEnum {
        AGENT_STARTED(Level.INFO),
        AGENT_STOPPED(Level.INFO),
        /** An operator has run {@code holdfast maintenance on} or {@code off}. */
        MAINTENANCE(Level.INFO),
        HOST_LOST(Level.WARNING),
        HOST_BACK(Level.OK),
        VIP_MOVED(Level.INFO),
        /** A host has released a VIP; the text has the reason. */
        VIP_RELEASED(Level.INFO),
        QUORUM_LOST(Level.ERROR),
        QUORUM_BACK(Level.OK),

        /** A host has tried to force a new cluster. One of the next two kinds follows with the outcome. */
        FORCED(Level.WARNING),
        /** A forced recovery has completed. */
        RECOVERED(Level.OK),
        /** A forced recovery has failed, or has stopped before it was complete. */
        RECOVERY_FAILED(Level.ERROR),
        /** The agents have all restarted after an unclean shutdown, so none of them could report the outage. */
        CLUSTER_RESTART(Level.WARNING),

        /** A one-off announcement, such as a changed setting. */
        NOTICE(Level.INFO),
        /** Holdfast has run a repair operation other than a forced recovery, such as restarting Docker. */
        ACTED(Level.INFO),

        /** A warning has persisted and needs an operator's attention. */
        WARNING(Level.WARNING),
        ERROR(Level.ERROR),
        /** A warning or an error has ended. */
        RESOLVED(Level.OK),
        /** A newer version has recorded the event. */
        @JsonEnumDefaultValue
        UNKNOWN(Level.INFO);

        private final Level level;

        Kind(Level level) {
            this.level = level;
        }

        /** Returns whether events of this kind cause a notification of their own. */
        boolean isAnnounced() {
            return this == NOTICE || this == CLUSTER_RESTART;
        }

        public Level level() {
            return level;
        }
    }
}
