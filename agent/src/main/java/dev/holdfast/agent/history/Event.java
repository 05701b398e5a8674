package dev.holdfast.agent.history;

import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.time.Instant;

/**
 * One line of the history, the same on all hosts.
 *
 * @param at when it happened, by the clock of {@code host}
 * @param key names what it is about; the beginning and the end of one thing have the same
 * @param host who did or saw it
 * @param text one sentence that can stand alone; for people only
 */
public record Event(Instant at, Kind kind, String key, String host, String text) {
    /** How much an event should worry its reader. */
    public enum Level implements LabelledEnum {
        ERROR,
        WARNING,
        INFO,
        /** Something bad has ended. */
        OK
    }

    /** What can happen. */
    public enum Kind implements LabelledEnum {
        AGENT_STARTED(Level.INFO),
        AGENT_STOPPED(Level.INFO),
        HOST_LOST(Level.WARNING),
        HOST_BACK(Level.OK),
        ADDRESS_MOVED(Level.INFO),
        /** Why a host no longer holds an address. */
        ADDRESS_RELEASED(Level.INFO),
        QUORUM_LOST(Level.ERROR),
        QUORUM_BACK(Level.OK),
        /** Holdfast leaves a heal or a repair to a person. */
        REFUSED(Level.WARNING),
        FORCED(Level.WARNING),
        /** The managers that a force threw out vote again. */
        MANAGERS_BACK(Level.OK),
        /** A one-off announcement, such as a changed setting. */
        NOTICE(Level.INFO),
        /** Any other call to Docker. */
        ACTED(Level.INFO),
        SERVICES_DOWN(Level.ERROR),
        SERVICES_BACK(Level.OK),
        /** A warning that has lasted. */
        TO_DO(Level.WARNING),
        DONE(Level.OK),
        ERROR(Level.ERROR),
        ERROR_OVER(Level.OK);

        private final Level level;

        Kind(Level level) {
            this.level = level;
        }

        public Level level() {
            return level;
        }
    }
}
