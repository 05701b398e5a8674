package dev.holdfast.agent.cli.doctor;

import dev.holdfast.vrrp.engine.spec.InstanceSpec;
import java.nio.file.Path;

/**
 * Builds the shell commands that {@link Doctor} suggests for changing the configuration file.
 *
 * @param file the configuration file
 * @param hocon true for Holdfast's own format, false for a keepalived.conf
 */
record ConfigFix(Path file, boolean hocon) {
    /**
     * Returns a command that sets a key of a VRRP instance. For HOCON it appends a line, because the last value
     * wins; for a keepalived.conf it opens an editor.
     */
    String setKeyCommand(String instance, String key, int value) {
        if (hocon) {
            return appendCommand(instance, "." + key + " = " + value);
        }
        String keyword = key.replace('-', '_');
        return "sudoedit " + file + "   # set " + keyword + " " + value + " in vrrp_instance " + instance
                + ", then run: sudo holdfast reload";
    }

    /**
     * Returns a command that makes this host wait longer for the MASTER. It keeps the lifetime of the VIPs, which would
     * otherwise grow with the wait, although the other hosts take over as soon as before.
     */
    String setDownTimerCommand(InstanceSpec spec, int advertisements) {
        if (!hocon || spec.vipLifetime().isZero()) {
            return setKeyCommand(spec.name(), "down-timer-adverts", advertisements);
        }
        return appendCommand(
                spec.name(),
                " { down-timer-adverts = " + advertisements + ", vip-lifetime = "
                        + spec.vipLifetime().toSeconds() + "s }");
    }

    private String appendCommand(String instance, String assignment) {
        String line = "holdfast.vrrp.instances." + quoted(instance) + assignment;
        return "printf '\\n%s\\n' '" + line + "' | sudo tee -a " + file + " && sudo holdfast reload";
    }

    /** Quotes a name for use in a HOCON path. */
    private static String quoted(String name) {
        return name.matches("[A-Za-z0-9_-]+")
                ? name
                : '"' + name.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
