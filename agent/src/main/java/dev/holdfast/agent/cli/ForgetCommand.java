package dev.holdfast.agent.cli;

import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import java.util.Map;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast forget}. */
record ForgetCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command("forget", "Removes a host that is permanently gone from the status.")
                .addPositional(CommonOptions.argument("HOST", "1", "its name or address, as the status shows it"))
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, "");
        boolean known = new ControlClient(CommonOptions.runDir(parsed))
                .ask("forget", Map.of("host", host))
                .path("known")
                .asBoolean();
        if (!known) {
            return output.failed("no host " + host
                    + " is in the list of known hosts. The configuration, unicast peers and the Swarm also name hosts. "
                    + "Remove a dead node with docker node rm");
        }
        output.out().println(host + " is forgotten here, until it is heard again. Run this on the other hosts too");
        return ExitCode.DONE;
    }
}
