package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.TestReport;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast test}. */
record TestCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command(
                        "test",
                        "Checks whether the services are whole: tasks, networks, published ports. Exit 0: no fault.")
                .addOption(CommonOptions.json())
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        TestReport report =
                new ControlClient(CommonOptions.runDir(parsed), Duration.ofSeconds(40)).ask("test", TestReport.class);
        if (parsed.hasMatchedOption("--json")) {
            output.json(report);
        } else {
            output.text(report.text());
        }
        return report.whole() ? ExitCode.DONE : ExitCode.FAILED;
    }
}
