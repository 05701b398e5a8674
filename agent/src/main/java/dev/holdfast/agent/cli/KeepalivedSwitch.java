package dev.holdfast.agent.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/** Replaces keepalived's service with Holdfast's, now and at each boot. */
record KeepalivedSwitch(Output output, Systemctl systemctl) {
    /** The same by hand. */
    static final String COMMAND = "sudo systemctl disable --now keepalived && sudo systemctl enable --now holdfast";

    /** Runs systemctl. */
    interface Systemctl {
        boolean succeeds(String arguments) throws InterruptedException;
    }

    static KeepalivedSwitch onThisHost(Output output) {
        return new KeepalivedSwitch(output, KeepalivedSwitch::runSystemctl);
    }

    /** Whether both programs are services of systemd here. */
    boolean isPossible() throws InterruptedException {
        return systemctl.succeeds("cat holdfast") && systemctl.succeeds("cat keepalived");
    }

    /** Switches. If a step fails, keepalived is put back as it was. */
    ExitCode run() throws InterruptedException {
        boolean wasEnabled = systemctl.succeeds("is-enabled keepalived");
        boolean wasActive = systemctl.succeeds("is-active keepalived");
        for (String step : List.of("disable --now keepalived", "enable holdfast", "restart holdfast")) {
            if (!systemctl.succeeds(step)) {
                boolean undone = systemctl.succeeds("disable --now holdfast");
                undone &= !wasEnabled || systemctl.succeeds("enable keepalived");
                undone &= !wasActive || systemctl.succeeds("start keepalived");
                return output.failed("systemctl " + step + " failed, "
                        + (undone ? "so keepalived is back as it was" : "and so did going back to keepalived")
                        + "; see: systemctl status holdfast keepalived");
            }
        }
        output.out().println("keepalived is stopped and disabled, and Holdfast runs. Next: holdfast status");
        return ExitCode.DONE;
    }

    static boolean runSystemctl(String arguments) throws InterruptedException {
        if (!Files.isDirectory(Path.of("/run/systemd/system"))) {
            return false;
        }
        try {
            Process process = new ProcessBuilder(Stream.of(("systemctl --no-ask-password " + arguments).split(" "))
                            .toList())
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .start();
            try {
                // systemd's own limits for a stop and a start come first.
                return process.waitFor(4, TimeUnit.MINUTES) && process.exitValue() == 0;
            } finally {
                process.destroy();
            }
        } catch (IOException e) {
            return false;
        }
    }
}
