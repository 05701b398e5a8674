package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.monitoring.status.host.HostReport;
import dev.holdfast.agent.runtime.ControlException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast sign}, which makes all hosts sign their VRRP advertisements and reject unsigned ones. This
 * is the last step of a migration from keepalived.
 *
 * <p>The step cannot be automatic: a BACKUP router sends no advertisements, so only the operator knows whether a
 * keepalived is still running somewhere.
 */
record SignCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommandHelp.of("sign", "Require signed VRRP advertisements on all hosts")
                .paragraph("This is the last step of a migration from keepalived. Run it only after every host has"
                        + " joined the cluster, because a host that still runs keepalived, or has not joined, would"
                        + " stop accepting the advertisements and claim the VIP too.")
                .toSpec()
                .addOption(CommonOptions.flag("--yes", "Do not prompt to confirm that all hosts have joined"))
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
                    .println("These hosts have joined the cluster: " + members
                            + ". Any other host would stop accepting their advertisements, and claim the VIP too.");
            output.out().flush();
            if (!output.terminal().confirm("Have all hosts joined?", false)) {
                return output.reportFailure(
                        "nothing was changed. If all hosts have joined, run: sudo holdfast sign --yes");
            }
        }
        agent.send("sign", ControlServer.Empty.class);
        output.out()
                .println("Within a few seconds, all hosts will sign their advertisements and reject unsigned ones.");
        return ExitCode.DONE;
    }
}
