package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.runtime.ControlException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast forget}, which removes a decommissioned host from the agents' shared member list. */
record ForgetCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command("forget", "Removes a host that is gone from the cluster, on all hosts.")
                .addPositional(CommonOptions.argument("HOST", "1", "its name or address, as the status shows it"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, "");
        new ControlClient(CommonOptions.runDir(parsed))
                .send("forget", new ControlCommands.ForgetRequest(host), ControlServer.Empty.class);
        output.out().println(host + " is forgotten. The other hosts learn that from this one.");
        return ExitCode.DONE;
    }
}
