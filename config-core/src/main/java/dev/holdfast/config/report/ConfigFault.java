package dev.holdfast.config.report;

/**
 * One thing that keeps a configuration from being used.
 *
 * @param reason its kind
 * @param position where it is
 * @param key the full key, for example {@code holdfast.vrrp.instances.VI_1.priority}; in a keepalived.conf the keyword and
 *     the blocks around it; empty for the file as a whole
 * @param value the offending value as written; empty when there is none, {@link #HIDDEN} for a secret
 * @param accepted what would be accepted instead, as a phrase
 */
public record ConfigFault(FaultReason reason, Position position, String key, String value, String accepted) {
    /** Stands for the value of a secret. */
    public static final String HIDDEN = "********";

    /** The one line that a user reads: place, key, value, what is wrong and what is accepted. */
    public String message() {
        StringBuilder text = new StringBuilder().append(position).append(": ");
        if (!key.isEmpty()) {
            text.append(key).append(' ');
        }
        if (!value.isEmpty()) {
            text.append("= ").append(value).append(' ');
        }
        return text.append(reason.phrase())
                .append("; accepted: ")
                .append(accepted)
                .toString();
    }

    @Override
    public String toString() {
        return message();
    }

    /** Why a configuration is refused. */
    public enum FaultReason {
        /** The file is missing, unreadable, too large, or not text. */
        UNREADABLE("can't be read"),
        /** The text does not follow the file format. */
        SYNTAX("is not well-formed"),
        /** A key that does not exist, usually a typo. */
        UNKNOWN_KEY("is not a key"),
        /** A key without a default that is not there. */
        MISSING("is missing"),
        /** A list where a number belongs, and the like. */
        WRONG_TYPE("has the wrong type"),
        /** The right type, but the wrong format. */
        MALFORMED("is not understood"),
        /** The right format, but not an accepted value. */
        OUT_OF_RANGE("is not accepted"),
        /** Valid by itself, but in conflict with another key. */
        CONFLICT("contradicts another key"),
        /** The same thing configured twice. */
        DUPLICATE("is there twice"),
        /** A check script that would force a new Swarm cluster while Holdfast heals. */
        CHECK_FORCES_SWARM("forces a new Swarm cluster"),
        /** A name that refers to nothing. */
        DANGLING_REFERENCE("refers to nothing");

        private final String phrase;

        FaultReason(String phrase) {
            this.phrase = phrase;
        }

        /** What follows the key in a message, for example {@code is missing}. */
        public String phrase() {
            return phrase;
        }
    }
}
