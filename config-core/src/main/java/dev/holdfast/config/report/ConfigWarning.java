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

    /** Whether the configuration runs, but does not do what it was written for. */
    public boolean isError() {
        return reason == WarningReason.SCRIPT_ADDRESSES_KEEPALIVED;
    }

    @Override
    public String toString() {
        return message();
    }

    /** The kind of a warning. */
    public enum WarningReason {
        /** A password longer than the eight bytes that go on the wire. */
        PASSWORD_CUT,
        /** An instance that never preempts can't start as MASTER; it starts as BACKUP. */
        MASTER_WITHOUT_PREEMPT,
        /** {@code priorities} names other nodes, and not this one. */
        NODE_WITHOUT_PRIORITY,
        /** Two nodes have the same priority. */
        EQUAL_PRIORITIES,
        /** The weights of the checks are too small to move the address to the next node. */
        WEIGHT_TOO_SMALL,

        /** Unicast without peers: the instance hears nobody and becomes MASTER. In a keepalived.conf it uses multicast instead. */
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
        /** keepalived.conf: an {@code include} that matches no file, or an executable one. */
        NOT_INCLUDED,
        /** keepalived.conf: a comma after a value, which is dropped. */
        TRAILING_COMMA,
        /** keepalived.conf: a time that the protocol's version can't express. */
        ROUNDED,
        /** keepalived.conf: a keyword given twice; the last one counts. */
        REPEATED,
        /** keepalived.conf: a line with a surprising effect in keepalived, which Holdfast copies. */
        KEEPALIVED_MEANING,
        /** keepalived.conf: a command with shell operators, so a shell runs it. */
        SHELL_SCRIPT,
        /** This host has no such network interface at the moment. */
        INTERFACE_MISSING,
        /** The interface is a port of a bridge or bond, so it receives neither adverts nor ARP. */
        INTERFACE_IS_PORT,
        /** This host has no such address at the moment. */
        ADDRESS_MISSING,
        /** This host has no such file. */
        SCRIPT_MISSING,
        /** The file exists but is not executable. */
        SCRIPT_NOT_EXECUTABLE,
        /** The script runs as root, and other users can change it. */
        SCRIPT_WRITABLE_BY_OTHERS,
        /** The script re-forms a Swarm by force, which destroys a healthy one while it elects a leader. */
        SCRIPT_FORCES_SWARM,
        /** The script would re-form a Swarm by force, so it is not run. */
        SCRIPT_NOT_RUN,
        /** The script stops, starts or looks for keepalived, which no longer holds the address. */
        SCRIPT_ADDRESSES_KEEPALIVED,
        /** This process can't read an HMAC key that the agent needs. */
        KEY_MISSING,
        /** Every user can read the file that holds a secret. */
        SECRET_READABLE,
        /** This host has no such user. */
        USER_MISSING
    }
}
