package dev.holdfast.agent.cli.doctor;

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
            String line = "holdfast.vrrp.instances." + quoted(instance) + "." + key + " = " + value;
            return "printf '\\n%s\\n' '" + line + "' | sudo tee -a " + file + " && sudo holdfast reload";
        }
        String keyword = key.replace('-', '_');
        return "sudoedit " + file + "   # set " + keyword + " " + value + " in vrrp_instance " + instance
                + ", then run: sudo holdfast reload";
    }

    /** Quotes a name for use in a HOCON path. */
    private static String quoted(String name) {
        return name.matches("[A-Za-z0-9_-]+")
                ? name
                : '"' + name.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
