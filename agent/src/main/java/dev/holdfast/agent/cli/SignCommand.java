package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.monitoring.status.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast sign}, which makes all hosts sign their VRRP adverts and reject unsigned ones. This
 * is the last step of a migration from keepalived.
 *
 * <p>The step cannot be automatic: a BACKUP router sends no adverts, so only the operator knows whether a
 * keepalived is still running somewhere.
 */
record SignCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command("sign", "Signs the adverts of all hosts, once the last keepalived is gone.")
                .addOption(CommonOptions.flag("--yes", "does not ask whether all hosts have joined"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed));
        if (!parsed.hasMatchedOption("--yes")) {
            HostReport status = agent.send("status", HostReport.class);
            String members = Stream.concat(
                            Stream.of(status.node()),
                            status.peers().agents().stream().flatMap(peer -> peer.name().stream()))
                    .collect(Collectors.joining(", "));
            output.out()
                    .println("Joined: " + members
                            + ". Any other host would no longer hear them, and take the address too.");
            output.out().flush();
            if (!output.terminal().confirm("Are these all hosts?", false)) {
                return output.reportFailure("nothing was changed; if these are all hosts: sudo holdfast sign --yes");
            }
        }
        agent.send("sign", ControlServer.Empty.class);
        output.out().println("In a few seconds all hosts sign their adverts, and refuse all others.");
        return ExitCode.DONE;
    }
}
