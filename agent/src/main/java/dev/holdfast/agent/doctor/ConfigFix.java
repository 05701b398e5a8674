package dev.holdfast.agent.doctor;

import java.nio.file.Path;

/**
 * Builds a command that sets a key of an instance. It appends a line, because the last value wins in HOCON.
 *
 * @param file the configuration
 * @param hocon false for a keepalived.conf, which needs an editor
 */
record ConfigFix(Path file, boolean hocon) {
    String command(String instance, String key, int value) {
        return hocon
                ? "printf '\\n%s\\n' 'holdfast.vrrp.instances." + quoted(instance) + "." + key + " = " + value + "' >> "
                        + file + " && holdfast reload"
                : edit("write " + key.replace('-', '_').replaceFirst("priorities\\..*", "priority") + " " + value
                        + " in vrrp_instance " + instance);
    }

    /** A command that opens the file in an editor. */
    String edit(String what) {
        return "sudoedit " + file + "   # " + what + ", then sudo holdfast reload";
    }

    /** Quotes a name for use in a HOCON path. */
    static String quoted(String name) {
        return name.matches("[A-Za-z0-9_-]+")
                ? name
                : '"' + name.replace("\\", "\\\\").replace("\"", "\\\"") + '"';
    }
}
