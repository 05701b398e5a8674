package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.HandoverHandler;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.runtime.ControlException;
import java.time.Duration;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast handover}, which asks the agent to pass the VRRP MASTER role, and with it the
 * VIPs, to another host. The command fails unless every selected instance was handed over.
 */
record HandoverCommand(Output output) implements Subcommand {
    /** Covers the longest handover: twice VRRP's maximum Skew_Time of 40.95 s, plus a margin. */
    static final Duration TIMEOUT = Duration.ofSeconds(100);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("handover", "Hand this host's VIPs over to another host")
                .paragraph("This host keeps each VIP until another host has taken over, and stays MASTER if none"
                        + " does. A later failover can bring the VIPs back; to prevent that, use 'holdfast"
                        + " maintenance on' instead.")
                .example("Hand over all VIPs", "sudo holdfast handover")
                .example("Hand over one VRRP instance", "sudo holdfast handover VI_1")
                .toSpec()
                .addPositional(CommonOptions.argument(
                        "INSTANCE",
                        "0..1",
                        "VRRP instance to hand over (default: all instances for which this host is MASTER)"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        Optional<String> instance = CommonOptions.optionalArgument(parsed);
        HandoverHandler.Outcome[] results = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .send("handover", new HandoverHandler.Request(instance), HandoverHandler.Outcome[].class);
        ExitCode code = ExitCode.DONE;
        for (HandoverHandler.Outcome result : results) {
            String line = result.instance() + ": " + result.text();
            if (result.handedOver()) {
                output.out().println(line);
            } else {
                code = output.reportFailure(line);
            }
        }
        return code;
    }
}
