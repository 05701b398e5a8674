package dev.holdfast.agent.cli;

import dev.holdfast.agent.control.ControlClient;
import java.nio.file.Path;

/** The last step of {@code init} and {@code join}: offers to start the service, or says how to. */
record ServiceStart(Output output, KeepalivedSwitch.Systemctl systemctl) {
    static ServiceStart onThisHost(Output output) {
        return new ServiceStart(output, KeepalivedSwitch::runSystemctl);
    }

    /** Asks only if the service would read this file. */
    ExitCode offer(Path file, boolean mayAsk) throws InterruptedException {
        output.err().flush();
        output.out().flush();
        boolean possible = mayAsk
                && output.terminal().isPresent()
                && file.equals(ConfigFileOptions.DEFAULT)
                && systemctl.succeeds("cat holdfast");
        if (!possible || !output.terminal().confirms("Start Holdfast now, and at each boot?", true)) {
            output.out().println("To start Holdfast: " + ControlClient.START_COMMAND);
            return ExitCode.DONE;
        }
        if (!systemctl.succeeds("enable holdfast") || !systemctl.succeeds("restart holdfast")) {
            return output.failed("Holdfast did not start; see: systemctl status holdfast");
        }
        output.out().println("Holdfast runs. To see the cluster: holdfast status");
        return ExitCode.DONE;
    }
}
