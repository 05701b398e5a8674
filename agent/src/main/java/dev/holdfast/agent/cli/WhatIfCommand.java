package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.monitoring.whatif.WhatIf;
import dev.holdfast.agent.runtime.ControlException;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast whatif}, which prints the agent's prediction of what would happen to the VIPs, the Swarm
 * and its services if the given hosts or networks failed.
 */
record WhatIfCommand(Output output) implements Subcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CommandSpec spec() {
        CommandSpec command = CommandHelp.of("whatif", "Predict the impact of a failure")
                .paragraph("Shows what would happen to the VIPs, the Swarm and its services if the given hosts,"
                        + " networks or witnesses failed. The command changes nothing. Run it on a manager.")
                .example("Predict the loss of one host", "sudo holdfast whatif --lose cube01")
                .example("Predict the loss of two hosts at once", "sudo holdfast whatif --lose cube01,cube02")
                .toSpec()
                .addOption(OptionSpec.builder("--lose")
                        .required(true)
                        .paramLabel("WHAT")
                        .type(String[].class)
                        .splitRegex(",")
                        .description(
                                "What fails: hosts (cube01, 192.168.1.60), networks (eth1, 192.168.2.0/24) or witnesses"
                                        + " (gateway), separated by commas")
                        .build())
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
        // The abbreviated synopsis would hide the required option.
        command.usageMessage().customSynopsis("holdfast whatif [OPTIONS] --lose WHAT[,WHAT...]");
        return command;
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        String[] lost = parsed.matchedOptionValue("--lose", new String[0]);
        WhatIf forecast = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .send("whatif", new ControlCommands.WhatIfRequest(String.join(",", lost)), WhatIf.class);
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(forecast);
        } else {
            output.printText(forecast.text());
        }
        return ExitCode.DONE;
    }
}
