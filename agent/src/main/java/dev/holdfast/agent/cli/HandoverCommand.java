package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.HandoverHandler;
import dev.holdfast.agent.api.commands.TargetedHandover;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.runtime.ControlException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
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
        return CommandHelp.of("handover", "Move the VIPs to another host")
                .paragraph("This host keeps each VIP until another host has taken over, and stays MASTER if none"
                        + " does. A later failover can bring the VIPs back; to prevent that, use 'holdfast"
                        + " maintenance on' instead.")
                .paragraph("With --to, the command works on any host, and moves the VIPs from their current owner to"
                        + " HOST. Service VIPs are left out, because they follow their containers.")
                .example("Move the VIPs to cube02", "sudo holdfast handover --to cube02")
                .example("Hand over all VIPs", "sudo holdfast handover")
                .example("Hand over one VRRP instance", "sudo holdfast handover VI_1")
                .toSpec()
                .addPositional(CommonOptions.argument(
                        "INSTANCE",
                        "0..1",
                        "VRRP instance to hand over (default: all that this host owns, or all with --to)"))
                .addOption(CommonOptions.option(
                        "--to", "HOST", "Host that takes over (default: the BACKUP with the highest priority)"))
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        Optional<String> instance = CommonOptions.optionalArgument(parsed);
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        HandoverHandler.Outcome[] results = parsed.hasMatchedOption("--to")
                ? agent.send(
                        "handover-to",
                        new TargetedHandover.Request(parsed.matchedOptionValue("--to", ""), instance),
                        HandoverHandler.Outcome[].class)
                : agent.send("handover", new HandoverHandler.Request(instance), HandoverHandler.Outcome[].class);
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(Map.of("instances", results));
            return Stream.of(results).allMatch(HandoverHandler.Outcome::handedOver) ? ExitCode.DONE : ExitCode.FAILED;
        }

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
