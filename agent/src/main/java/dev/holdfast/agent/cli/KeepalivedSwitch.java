package dev.holdfast.agent.cli;

import dev.holdfast.swarm.host.Tool;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeoutException;

/**
 * Stops and disables keepalived's systemd service, and enables and starts Holdfast's. {@link InitCommand} offers
 * this switch after it has imported a keepalived.conf. {@link ServiceStarter} also uses this class's
 * {@link Systemctl}.
 */
record KeepalivedSwitch(Output output, Systemctl systemctl) {
    /** The shell command with which an operator can make the same switch. */
    static final String MANUAL_COMMAND =
            "sudo systemctl disable --now keepalived && sudo systemctl enable --now holdfast";

    /** Longer than systemd's default stop and start timeouts together, so that those expire first. */
    private static final Duration SYSTEMCTL_TIMEOUT = Duration.ofMinutes(4);

    /** Runs {@code systemctl}. Tests substitute a fake. */
    interface Systemctl {
        /** Runs {@code systemctl} with the space-separated arguments and returns whether it exited with 0. */
        boolean succeeds(String arguments) throws InterruptedException;
    }

    static KeepalivedSwitch onThisHost(Output output) {
        return new KeepalivedSwitch(output, KeepalivedSwitch::runSystemctl);
    }

    /** Returns whether both programs are installed as systemd services. */
    boolean isPossible() throws InterruptedException {
        return systemctl.succeeds("cat holdfast") && systemctl.succeeds("cat keepalived");
    }

    /** Performs the switch. If a step fails, keepalived's previous state is restored. */
    ExitCode run() throws InterruptedException {
        boolean wasEnabled = systemctl.succeeds("is-enabled keepalived");
        boolean wasActive = systemctl.succeeds("is-active keepalived");
        for (String step : List.of("disable --now keepalived", "enable holdfast", "restart holdfast")) {
            if (!systemctl.succeeds(step)) {
                boolean rolledBack = rollBack(wasEnabled, wasActive);
                return output.reportFailure("systemctl " + step + " failed, "
                        + (rolledBack
                                ? "so keepalived was restored to its previous state"
                                : "and keepalived could not be restored")
                        + ". For details, run: sudo systemctl status holdfast keepalived");
            }
        }
        output.out()
                .println("keepalived is stopped and disabled, and Holdfast is"
                        + " running. To check the cluster, run: holdfast status");
        return ExitCode.DONE;
    }

    /** Restores keepalived's state. Tries every step even if one fails, and returns whether all succeeded. */
    private boolean rollBack(boolean wasEnabled, boolean wasActive) throws InterruptedException {
        boolean succeeded = systemctl.succeeds("disable --now holdfast");
        if (wasEnabled) {
            succeeded &= systemctl.succeeds("enable keepalived");
        }
        if (wasActive) {
            succeeded &= systemctl.succeeds("start keepalived");
        }
        return succeeded;
    }

    /** Implements {@link Systemctl}. Always returns false on a host that was not booted with systemd. */
    static boolean runSystemctl(String arguments) throws InterruptedException {
        if (!Files.isDirectory(Path.of("/run/systemd/system"))) {
            return false;
        }
        List<String> command = List.of(("systemctl --no-ask-password " + arguments).split(" "));
        try {
            return Tool.run(command, Tool.Capture.NOTHING, SYSTEMCTL_TIMEOUT).status() == 0;
        } catch (IOException | TimeoutException e) {
            return false;
        }
    }
}
