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
 * virtual addresses, to another host. The command fails unless every selected instance was handed over.
 */
record HandoverCommand(Output output) implements Subcommand {
    /** Covers the longest hand-over: twice VRRP's maximum Skew_Time of 40.95 s, plus a margin. */
    static final Duration TIMEOUT = Duration.ofSeconds(100);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command(
                        "handover",
                        "Moves the addresses to another host without a gap. To keep them away, use maintenance.")
                .addPositional(
                        CommonOptions.argument("INSTANCE", "0..1", "the instance (default: all that are MASTER here)"))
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
