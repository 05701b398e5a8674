package dev.holdfast.config.report;

import java.util.Optional;

/**
 * An error that makes a configuration unusable. Loaders collect all faults and throw them in one
 * {@link ConfigException}.
 *
 * @param reason the kind of error
 * @param position the file and line
 * @param key the full key, such as {@code holdfast.vrrp.instances.VI_1.priority}, or in a keepalived.conf the
 *     keyword with its enclosing blocks; empty if the error concerns the whole file
 * @param value the invalid value as written, or {@link #HIDDEN} for a secret; empty if there is none to show
 * @param accepted a phrase that describes what would be valid, such as "a whole number 1..255"; for a reason that
 *     has no valid alternative, such as an unreadable file, it gives the cause or the remedy
 */
public record ConfigFault(
        FaultReason reason, Position position, Optional<String> key, Optional<String> value, String accepted) {
    /** The text that is displayed instead of a secret value. */
    public static final String HIDDEN = "********";

    /** Creates a fault that concerns no particular key, such as a syntax error. */
    public static ConfigFault ofFile(FaultReason reason, Position position, String accepted) {
        return new ConfigFault(reason, position, Optional.empty(), Optional.empty(), accepted);
    }

    /** Formats the error for the user as {@code FILE:LINE: KEY = VALUE PROBLEM; accepted: ...}. */
    public String message() {
        StringBuilder text = new StringBuilder().append(position).append(": ");
        key.ifPresent(name -> text.append(name).append(' '));
        value.ifPresent(written -> text.append("= ").append(written).append(' '));
        String separator = switch (reason) {
            case UNREADABLE -> ": ";
            case UNKNOWN_KEY, REMOVED_KEY, NOT_FOUND -> "; ";
            default -> "; accepted: ";
        };
        return text + reason.phrase() + separator + accepted;
    }

    /**
     * Returns the file, the line and the key. Only these may be sent to other hosts, because any value may contain a
     * password.
     */
    public String location() {
        boolean keyMayBeSecret = reason == FaultReason.UNKNOWN_KEY || reason == FaultReason.SYNTAX;
        return position.withKey(keyMayBeSecret ? Optional.empty() : key);
    }

    @Override
    public String toString() {
        return message();
    }

    /** The kind of a configuration error. */
    public enum FaultReason {
        /** The file is missing, unreadable, too large, or not text. */
        UNREADABLE("cannot be read"),
        /** The text does not follow the file format. */
        SYNTAX("has a syntax error"),
        /** The key does not exist, usually because of a typo. */
        UNKNOWN_KEY("is not a known key"),
        /** An earlier release had the key. */
        REMOVED_KEY("was removed"),
        /** A file has nothing that could be loaded, or an {@code include} has no file to read. */
        NOT_FOUND("was not found"),
        /** A keepalived.conf uses a feature that Holdfast does not have, and ignoring it would change the failover. */
        UNSUPPORTED("is not supported"),
        /** A required key is missing. */
        MISSING("is missing"),
        /** The value has the wrong type, such as a list instead of a number. */
        WRONG_TYPE("has the wrong type"),
        /** The value has the right type but cannot be parsed. */
        MALFORMED("is malformed"),
        /** The value is well-formed but not among the accepted values. */
        OUT_OF_RANGE("is not accepted"),
        /** The value is valid by itself but conflicts with another key. */
        CONFLICT("conflicts with another setting"),
        /** A value that must be unique occurs twice. */
        DUPLICATE("is a duplicate"),
        /** A check script runs {@code docker swarm init --force-new-cluster} although Holdfast handles recovery. */
        CHECK_FORCES_SWARM("forces a new Swarm cluster"),
        /** The value refers to a name that is not defined. */
        DANGLING_REFERENCE("is not defined");

        private final String phrase;

        FaultReason(String phrase) {
            this.phrase = phrase;
        }

        /** Returns the phrase that follows the key in a message, such as {@code is missing}. */
        public String phrase() {
            return phrase;
        }
    }
}
