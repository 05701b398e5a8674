package dev.holdfast.agent.failover.notify;

import dev.holdfast.vrrp.election.VrrpState;
import java.util.List;

/**
 * A change of a VRRP instance or sync group, as passed to notify hooks.
 *
 * @param name the name of the instance or sync group
 * @param state the new state
 * @param priority the effective priority at the time; 0 for a group, as in keepalived
 */
public record NotifyEvent(Kind kind, String name, State state, int priority) {
    /** The source of an event, named as in keepalived. */
    public enum Kind {
        INSTANCE,
        GROUP
    }

    /** The states that hooks see. STOP means that an instance went back to INIT. */
    public enum State {
        MASTER,
        BACKUP,
        FAULT,
        STOP;

        /** Converts a protocol state. */
        public static State of(VrrpState state) {
            return switch (state) {
                case MASTER -> MASTER;
                case BACKUP -> BACKUP;
                case FAULT -> FAULT;
                case INIT -> STOP;
            };
        }
    }

    /** Creates an event of an instance. */
    public NotifyEvent(String instance, State state, int priority) {
        this(Kind.INSTANCE, instance, state, priority);
    }

    /** Creates the event for a transition of a sync group. */
    public static NotifyEvent ofGroup(String group, VrrpState state) {
        return new NotifyEvent(Kind.GROUP, group, State.of(state), 0);
    }

    /**
     * A unique name for the event's source. Groups get a prefix, because a group may have the same name as an instance.
     */
    public String subject() {
        return kind == Kind.INSTANCE ? name : groupSubject(name);
    }

    /** The {@link #subject} of a group's events. It is unique because instance names contain no spaces. */
    public static String groupSubject(String group) {
        return "group " + group;
    }

    /** Returns the arguments that are appended to a generic hook's command, in keepalived's order. */
    List<String> arguments() {
        return List.of(kind.name(), name, state.name(), Integer.toString(priority));
    }
}
