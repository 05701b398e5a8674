package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.ControlCommands;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.control.ControlServer;
import dev.holdfast.vrrp.net.IpAddress;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** {@code holdfast address allow} and {@code holdfast address remove}. */
record AddressCommand(Output output, boolean allows) implements Subcommand {
    /** The agent listens to the network for up to 11 s. */
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CommandSpec spec() {
        return (allows
                        ? CommonOptions.command(
                                "allow",
                                "Lets containers claim an address with the label holdfast.address, on all hosts.")
                        : CommonOptions.command("remove", "Takes that back, on all hosts."))
                .addPositional(CommonOptions.argument("ADDRESS", "1", "an IP address, without a prefix length"))
                .addOption(CommonOptions.runDir());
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
                .ask(
                        allows ? "address-allow" : "address-remove",
                        new ControlCommands.Address(address.toString()),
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
