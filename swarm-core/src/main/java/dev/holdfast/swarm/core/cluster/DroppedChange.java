package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabeledEnum;

/**
 * A change to the Swarm that was committed and then lost, because a manager that had never received it forced a
 * new cluster. Holdfast reports these changes to the operator. The record only names the object, because its
 * spec may contain passwords.
 */
public record DroppedChange(Kind kind, String name, ChangeType type) {

    /** The kinds of Swarm objects, in dependency order: an object may refer to objects of earlier kinds. */
    public enum Kind implements LabeledEnum {
        /** The Swarm's settings and join tokens. */
        SWARM,
        SECRET,
        CONFIG,
        NETWORK,
        /** A node's labels and availability. */
        NODE,
        SERVICE;

        /**
         * Returns a key such as {@code service web}. Unlike an ID, the key stays the same when the object is recreated.
         */
        public String subject(String name) {
            return label() + " " + name;
        }

        /** Returns whether objects of this kind are confidential, so that Holdfast never saves their content. */
        public boolean isSecret() {
            return this == SWARM || this == SECRET;
        }
    }

    /** What the lost change did to the object. */
    public enum ChangeType implements LabeledEnum {
        CREATED,
        CHANGED,
        REMOVED
    }

    public String subject() {
        return kind.subject(name);
    }

    public String describe() {
        return subject() + " (" + type.label() + ")";
    }
}
