package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.ControlCommands;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast forget}. */
record ForgetCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command("forget", "Removes a host that is gone from the cluster, on all hosts.")
                .addPositional(CommonOptions.argument("HOST", "1", "its name or address, as the status shows it"))
                .addOption(CommonOptions.flag(
                        "--force", "does not wait for a majority; only if all silent hosts stay off"))
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, "");
        ControlCommands.Forgotten result = new ControlClient(CommonOptions.runDir(parsed))
                .ask(
                        "forget",
                        new ControlCommands.Forget(host, parsed.hasMatchedOption("--force")),
                        ControlCommands.Forgotten.class);
        output.out().println(host + " is forgotten. The other hosts learn that from this one.");
        if (result.fixed()) {
            output.err().println("warning: peers.agents says who counts; remove it there too, on every host");
        } else if (!result.confirmed()) {
            output.err()
                    .println(
                            "warning: too few hosts answer to confirm that, and until then policy quorum does not heal."
                                    + " If all silent hosts stay off: sudo holdfast forget --force " + host);
        }
        return ExitCode.DONE;
    }
}
