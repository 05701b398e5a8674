package dev.holdfast.agent.cli;

/** The exit status of a {@code holdfast} command. Scripts and the systemd unit rely on the numbers. */
public enum ExitCode {
    /** The command succeeded. */
    DONE(0),
    /** The command failed, or a check found a problem. */
    FAILED(1),
    /** The command line is invalid. */
    USAGE(2),
    /** The configuration is invalid. */
    CONFIGURATION(3);

    private final int number;

    ExitCode(int number) {
        this.number = number;
    }

    /** Returns the value to pass to {@link System#exit}. */
    public int number() {
        return number;
    }
}
