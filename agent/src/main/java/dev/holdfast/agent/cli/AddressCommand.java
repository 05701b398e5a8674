package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.vrrp.engine.spec.VipAddress;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast address allow} and {@code holdfast address remove}, which edit the cluster-wide
 * list of service VIPs that containers may claim with the label {@code holdfast.address}.
 *
 * @param allows true for {@code address allow}, false for {@code address remove}
 */
record AddressCommand(Output output, boolean allows) implements Subcommand {
    /** Leaves time for the agent's network scan, which takes up to 11 s, before it allows an address. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CommandSpec spec() {
        CommandSpec command = allows
                ? CommandHelp.of("allow", "Allow containers to claim a service VIP")
                        .paragraph(
                                "Containers claim the VIP with the label 'holdfast.address=ADDRESS', and it then follows them"
                                        + " from host to host. Choose an unused IP address in the hosts' subnet. The change applies"
                                        + " to all hosts.")
                        .example("Allow a service VIP", "sudo holdfast address allow 192.168.1.80")
                        .toSpec()
                : CommandHelp.of("remove", "Stop allowing containers to claim a service VIP")
                        .paragraph("Reverses 'holdfast address allow' on all hosts.")
                        .toSpec();
        return command.addPositional(
                        CommonOptions.argument("ADDRESS", "1", "IP address; a prefix length is accepted and ignored"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        IpAddress address;
        try {
            address = VipAddress.parse(parsed.matchedPositionalValue(0, "")).address();
        } catch (IllegalArgumentException e) {
            throw new ParameterException(parsed.commandSpec().commandLine(), String.valueOf(e.getMessage()), e);
        }
        var _ = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .send(
                        allows ? "address-allow" : "address-remove",
                        new ControlCommands.AddressRequest(address.toString()),
                        ControlServer.Empty.class);
        output.out()
                .println(address + (allows ? " is now allowed" : " is no longer allowed")
                        + " as a service VIP. The change will be replicated to the other hosts.");
        if (allows) {
            output.out().println("To use it, add this label to the containers: holdfast.address=" + address);
        }
        return ExitCode.DONE;
    }
}
