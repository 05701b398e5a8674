package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.monitoring.status.HealReport;
import dev.holdfast.agent.monitoring.status.HealText;
import dev.holdfast.agent.runtime.ControlException;
import java.time.Instant;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast heal status}, which prints the agent's {@link HealReport} as text or JSON. */
record HealStatusCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command("status", "Shows what healing sees, waits for and refuses, and what comes next.")
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        HealReport report = new ControlClient(CommonOptions.runDir(parsed)).send("heal", HealReport.class);
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(report);
        } else {
            output.printText(HealText.formatStatus(report, Instant.now()));
        }
        return ExitCode.DONE;
    }
}
