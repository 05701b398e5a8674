package dev.holdfast.agent.config;

/** Who besides root may have write access to a program that runs as root. Such a user can become root. */
public enum ScriptWritePolicy {
    /** Nobody, as with keepalived's {@code enable_script_security}. */
    ROOT,
    /** The owners and groups of the file and of the directories in its path. */
    GROUP,
    /** Any user, as in keepalived without {@code enable_script_security}. */
    EVERYBODY;

    /** Whether a program that these users can change may run as root. */
    public boolean accept(ScriptWritePolicy who) {
        return who.compareTo(this) <= 0;
    }
}
