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
 * Implements {@code holdfast whatif}, which prints the agent's forecast of what would happen to the addresses,
 * the Swarm and its services if the given hosts or networks failed.
 */
record WhatIfCommand(Output output) implements Subcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command(
                        "whatif", "Shows what a loss would do to addresses, Swarm and services. Changes nothing.")
                .addOption(OptionSpec.builder("--lose")
                        .required(true)
                        .paramLabel("WHAT")
                        .type(String[].class)
                        .splitRegex(",")
                        .description(
                                "a host (cube01, 192.168.1.60), a network (eth1, 192.168.2.0/24) or a witness (gateway)")
                        .build())
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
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
