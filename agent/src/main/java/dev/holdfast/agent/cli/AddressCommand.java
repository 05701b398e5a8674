package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.api.control.ControlServer;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast address allow} and {@code holdfast address remove}, which edit the cluster-wide
 * list of virtual addresses that containers may claim with the label {@code holdfast.address}.
 *
 * @param allows true for {@code address allow}, false for {@code address remove}
 */
record AddressCommand(Output output, boolean allows) implements Subcommand {
    /** Leaves time for the agent's network scan, which takes up to 11 s, before it allows an address. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CommandSpec spec() {
        String name = allows ? "allow" : "remove";
        String description = allows
                ? "Lets containers claim an address with the label holdfast.address, on all hosts."
                : "Takes that back, on all hosts.";
        return CommonOptions.command(name, description)
                .addPositional(CommonOptions.argument("ADDRESS", "1", "an IP address, without a prefix length"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        IpAddress address;
        try {
            address = IpAddress.parse(parsed.matchedPositionalValue(0, ""));
        } catch (IllegalArgumentException e) {
            throw new ParameterException(parsed.commandSpec().commandLine(), String.valueOf(e.getMessage()), e);
        }
        var _ = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .send(
                        allows ? "address-allow" : "address-remove",
                        new ControlCommands.AddressRequest(address.toString()),
                        ControlServer.Empty.class);
        output.out()
                .println(address + (allows ? " is allowed." : " is no longer allowed.")
                        + " The other hosts learn that from this one.");
        if (allows) {
            output.out().println("Give the containers the label holdfast.address=" + address);
        }
        return ExitCode.DONE;
    }
}
