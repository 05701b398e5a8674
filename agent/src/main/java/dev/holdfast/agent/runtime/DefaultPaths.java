package dev.holdfast.agent.runtime;

import java.nio.file.Path;

/** The locations of the configuration files, unless the command line names others. */
public final class DefaultPaths {
    /** Holdfast's own configuration, which the systemd service reads. */
    public static final Path CONFIG_FILE = Path.of("/etc/holdfast/holdfast.conf");

    /** The configuration of keepalived, which {@code holdfast init} offers to import. */
    public static final Path KEEPALIVED_CONF = Path.of("/etc/keepalived/keepalived.conf");

    /** The directory for state that must survive a reboot. */
    public static final Path STATE_DIR = Path.of("/var/lib/holdfast");

    private DefaultPaths() {}
}
