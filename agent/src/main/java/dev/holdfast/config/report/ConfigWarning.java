package dev.holdfast.config.report;

import java.util.Optional;

/**
 * A problem in a configuration that is shown to the user but does not prevent the agent from running.
 *
 * @param reason the kind of problem
 * @param position the file and line
 * @param key the affected key, or the keyword of a keepalived.conf; empty if there is none to show
 * @param text describes the problem and its consequence. It may quote a value, so it must not be sent to other hosts
 */
public record ConfigWarning(WarningReason reason, Position position, Optional<String> key, String text) {

    /** Creates a warning about a key. */
    public static ConfigWarning of(WarningReason reason, Position position, String key, String text) {
        return new ConfigWarning(reason, position, Optional.of(key), text);
    }

    /** Formats the warning for the user as {@code FILE:LINE: KEY: TEXT}. */
    public String message() {
        return position + ": " + key.map(name -> name + ": ").orElse("") + text;
    }

    public boolean hasKeySuffix(String suffix) {
        return key.filter(name -> name.endsWith(suffix)).isPresent();
    }

    /** Returns whether the problem is severe: the configuration loads, but a script no longer does its job. */
    public boolean isError() {
        return reason == WarningReason.SCRIPT_USES_KEEPALIVED;
    }

    @Override
    public String toString() {
        return message();
    }

    /** The kind of a warning. */
    public enum WarningReason {
        /** A password is longer than the eight bytes that fit into a VRRP packet. */
        PASSWORD_TRUNCATED,
        /** An instance that never preempts cannot start as MASTER; it starts as BACKUP. */
        MASTER_WITHOUT_PREEMPT,
        /** The {@code priorities} map has no entry for this host. */
        NODE_WITHOUT_PRIORITY,
        /** Two hosts have the same priority. */
        EQUAL_PRIORITIES,
        /** The weights of the checks are too small to trigger a failover to the next host. */
        WEIGHT_TOO_SMALL,

        /** A unicast instance has no peers, so it always becomes MASTER. A keepalived.conf falls back to multicast. */
        NO_PEERS,
        /** No VRRP instance is configured. */
        NO_INSTANCES,
        /** The members of a sync group have different priorities. */
        GROUP_PRIORITIES,
        /** The recovery delay is so short that a brief interruption can cause a forced recovery. */
        RECOVERY_DELAY_SHORT,
        /** A VIP is the network or broadcast address of its subnet. */
        ADDRESS_RESERVED,
        /** A script or check that no instance tracks is never run. */
        UNUSED_TRACKER,
        /** A line or an option of a keepalived.conf is dropped, for example because it is unknown or misplaced. */
        NOT_CONVERTED,
        /** A valid keyword of a keepalived.conf belongs to a feature that Holdfast does not have. */
        UNSUPPORTED_KEYWORD,
        /** An {@code include} in a keepalived.conf matches no file, or an executable file. */
        NOT_INCLUDED,
        /** A value in a keepalived.conf has a trailing comma, which is dropped. */
        TRAILING_COMMA,
        /** A duration in a keepalived.conf was rounded to a value that the VRRP version can express. */
        ROUNDED,
        /** A keyword of a keepalived.conf, or an address, is given twice. */
        REPEATED,
        /** A line of a keepalived.conf has a surprising effect in keepalived, which Holdfast reproduces. */
        KEEPALIVED_QUIRK,
        /** A command in a keepalived.conf contains shell operators, so it is run by a shell. */
        SHELL_SCRIPT,
        /** This host has no such network interface at the moment. */
        INTERFACE_MISSING,
        /** The interface is a port of a bridge or bond, so it receives neither advertisements nor ARP. */
        INTERFACE_IS_PORT,
        /** This host has no such address at the moment. */
        ADDRESS_MISSING,
        /** This host has no such file. */
        SCRIPT_MISSING,
        /** The file exists but is not executable. */
        SCRIPT_NOT_EXECUTABLE,
        /** The script runs as root, and other users can change it. */
        SCRIPT_WRITABLE_BY_OTHERS,
        /** The script runs {@code docker swarm init --force-new-cluster}, which can destroy a healthy Swarm. */
        SCRIPT_FORCES_SWARM,
        /** The hook is skipped, because it would run {@code docker swarm init --force-new-cluster}. */
        SCRIPT_NOT_RUN,
        /** The script stops, starts or queries keepalived, which no longer manages the VIP. */
        SCRIPT_USES_KEEPALIVED,
        /** This process cannot read an HMAC key that the agent needs. */
        KEY_MISSING,
        /** Every user can read the file that contains a secret. */
        SECRET_READABLE,
        /** This host has no such user. */
        USER_MISSING
    }
}
