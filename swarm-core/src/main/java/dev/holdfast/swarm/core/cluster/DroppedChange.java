package dev.holdfast.swarm.core.cluster;

import dev.holdfast.swarm.core.reason.LabelledEnum;

/** A change that a quorum made, and that Docker dropped after a force elsewhere. It is only the name: a spec may hold passwords. */
public record DroppedChange(Kind kind, String name, How how) {

    /** What people make or set in a Swarm. Each may refer to those before it. */
    public enum Kind implements LabelledEnum {
        /** Its settings and join tokens. */
        SWARM,
        SECRET,
        CONFIG,
        NETWORK,
        /** Its labels and availability. */
        NODE,
        SERVICE;

        /** {@return what identifies an object} Ids differ once it is made again. */
        public String subject(String name) {
            return label() + " " + name;
        }

        /** {@return whether its content is never kept} */
        public boolean isSecret() {
            return this == SWARM || this == SECRET;
        }
    }

    /** What the quorum did. */
    public enum How implements LabelledEnum {
        CREATED,
        CHANGED,
        REMOVED
    }

    public String subject() {
        return kind.subject(name);
    }

    public String text() {
        return subject() + " (" + how.label() + ")";
    }
}
