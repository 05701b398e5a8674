package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.agent.runtime.text.HostCommands;
import java.nio.file.Path;

/** Offers to enable and start Holdfast's systemd service, as the last step of {@code init} and {@code join}. */
record ServiceStarter(Output output, KeepalivedSwitch.Systemctl systemctl) {
    static ServiceStarter onThisHost(Output output) {
        return new ServiceStarter(output, KeepalivedSwitch::runSystemctl);
    }

    /**
     * Starts the service if the user agrees, and otherwise prints the command that starts it.
     *
     * @param file the configuration that was just written; the offer is made only if the service reads this file
     * @param promptAllowed false if the command's options rule out prompts
     */
    ExitCode offerToStart(Path file, boolean promptAllowed) throws InterruptedException {
        output.err().flush();
        output.out().flush();
        boolean canOffer = promptAllowed
                && output.terminal().isInteractive()
                && file.equals(DefaultPaths.CONFIG_FILE)
                && isServiceInstalled();
        boolean accepted = canOffer
                && output.terminal().confirm("Start Holdfast now and enable it at boot?", /* defaultAnswer= */ true);
        if (!accepted) {
            output.out()
                    .println("To start Holdfast, run: "
                            + (HostCommands.isStartedByHand()
                                    ? HostCommands.dockerRun(/* hasFile= */ true)
                                    : ControlClient.START_COMMAND));
            return ExitCode.DONE;
        }
        output.printStep("Starting Holdfast");
        boolean started = systemctl.succeeds("enable holdfast") && systemctl.succeeds("restart holdfast");
        if (!started) {
            return output.reportFailure("Holdfast failed to start. For details, run: sudo systemctl status holdfast");
        }
        output.out().println("Holdfast is running. To check the cluster, run: holdfast status");
        return ExitCode.DONE;
    }

    private boolean isServiceInstalled() throws InterruptedException {
        return systemctl.succeeds("cat holdfast");
    }
}
