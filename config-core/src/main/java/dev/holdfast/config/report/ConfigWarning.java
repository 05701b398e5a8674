package dev.holdfast.config.report;

/**
 * One thing in a usable configuration that the user should know.
 *
 * @param reason its kind
 * @param position where it is
 * @param key the key or keyword it is about; empty for the file as a whole
 * @param text what is odd and what is done about it; never a secret
 */
public record ConfigWarning(WarningReason reason, Position position, String key, String text) {

    /** The one line that a user reads. */
    public String message() {
        return position + ": " + (key.isEmpty() ? "" : key + ": ") + text;
    }

    @Override
    public String toString() {
        return message();
    }

    /** Why a configuration that is used all the same deserves a second look. */
    public enum WarningReason {
        /** A password longer than the eight bytes that go on the wire. */
        PASSWORD_CUT,
        /** An instance that never preempts can't insist on starting as MASTER; it starts as BACKUP. */
        MASTER_WITHOUT_PREEMPT,
        /** {@code priorities} names other nodes, and not this one. */
        NODE_WITHOUT_PRIORITY,
        /** Two nodes have the same priority. */
        EQUAL_PRIORITIES,
        /** The weights of the checks are too small to move the address to the next node. */
        WEIGHT_TOO_SMALL,

        /** Unicast with nobody to talk to: the instance hears nobody and becomes MASTER. */
        NO_PEERS,
        /** No VRRP instance at all. */
        NO_INSTANCES,
        /** A script that no instance tracks is never run. */
        UNUSED_SCRIPT,
        /** A sync group whose members have different priorities. */
        GROUP_PRIORITIES,
        /** A check, file or process that no instance tracks is never looked at. */
        UNUSED_TRACKER,
        /** keepalived.conf: a keyword without a counterpart. */
        NOT_CARRIED_OVER,
        /** keepalived.conf: an {@code include} that means no file. */
        NOT_INCLUDED,
        /** keepalived.conf: a comma after a value, which is dropped. */
        TRAILING_COMMA,
        /** keepalived.conf: a time that the protocol's version can't express. */
        ROUNDED,
        /** keepalived.conf: a keyword given twice; the last one counts. */
        REPEATED,
        /** keepalived.conf: a line that does something else in keepalived than it seems to, and so here. */
        KEEPALIVED_MEANING,
        /** keepalived.conf: a script that needs a shell, which it gets. */
        SHELL_SCRIPT,
        /** This host has no such network interface at the moment. */
        INTERFACE_MISSING,
        /** It belongs to a bridge or bond: neither adverts nor ARP are heard on it. */
        INTERFACE_IS_PORT,
        /** This host has no such address at the moment. */
        ADDRESS_MISSING,
        /** This host has no such file. */
        SCRIPT_MISSING,
        /** The file is there and may not be executed. */
        SCRIPT_NOT_EXECUTABLE,
        /** It runs as root, and others than root can change it. */
        SCRIPT_WRITABLE_BY_OTHERS,
        /** The script re-forms a Swarm by force, which destroys a healthy one while it elects a leader. */
        SCRIPT_FORCES_SWARM,
        /** A key of signed adverts that this process can't read; the agent must. */
        KEY_MISSING,
        /** This host has no such user. */
        USER_MISSING
    }
}
