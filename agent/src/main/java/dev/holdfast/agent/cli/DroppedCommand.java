package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.DroppedHandler;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast dropped}, which lists, shows or dismisses {@link DroppedChange}s.
 *
 * <p>After a forced recovery, the Swarm continues from one manager's Raft state. Changes that only the other managers
 * had are lost, so the agents save them for an operator to apply again.
 */
record DroppedCommand(Output output) implements Subcommand {
    /** Leaves time for the agent to fetch all current specs from Docker. */
    private static final Duration TIMEOUT = Duration.ofSeconds(100);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("dropped", "List Swarm changes that a forced recovery discarded")
                .paragraph("After a forced recovery, the Swarm continues from one manager's state, and changes that"
                        + " only the other managers had are lost. Holdfast saves those changes so that you can"
                        + " redeploy them. Run this command on the host that 'holdfast status' names.")
                .example("List the discarded changes", "sudo holdfast dropped")
                .example("Print the saved spec of a service", "sudo holdfast dropped shop_web")
                .toSpec()
                .addPositional(CommonOptions.argument(
                        "NAME", "0..1", "Service, config, network or node whose saved spec to print"))
                .addOption(CommonOptions.flag("--dismiss", "Dismiss all saved changes on all hosts"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        Optional<String> name = CommonOptions.optionalArgument(parsed);
        if (parsed.hasMatchedOption("--dismiss")) {
            if (name.isPresent()) {
                throw new ParameterException(
                        parsed.commandSpec().commandLine(),
                        "--dismiss applies to all changes, and cannot be combined with a name");
            }
            return dismiss(agent);
        }
        List<DroppedChange> changes = agent.send("dropped", DroppedHandler.ListResponse.class).changes().stream()
                .filter(change -> name.isEmpty() || change.name().equals(name.get()))
                .toList();
        if (changes.isEmpty()) {
            output.out()
                    .println("No discarded changes"
                            + name.map(wanted -> " to " + wanted).orElse("")
                            + " are saved on this host. If another host has any, 'holdfast status' shows which one.");
            return name.isEmpty() ? ExitCode.DONE : ExitCode.FAILED;
        }
        for (DroppedChange change : changes) {
            output.out().println(Printable.shortLine(change.describe()));
            if (name.isPresent() && change.type() != DroppedChange.ChangeType.REMOVED) {
                Optional<String> json = agent.send("dropped-spec", change, DroppedHandler.SpecResponse.class)
                        .json();
                output.out().print(json.orElse("The spec was not saved, because it is secret or too large.") + "\n");
            }
        }
        return ExitCode.DONE;
    }

    private ExitCode dismiss(ControlClient agent) throws ControlException {
        List<String> unreachableHosts = agent.send("dropped-dismiss", DroppedHandler.DismissResponse.class)
                .unreachableHosts();
        if (!unreachableHosts.isEmpty()) {
            throw new ControlException("could not reach " + String.join(", ", unreachableHosts)
                    + "; run this command again when all hosts are up");
        }
        output.out().println("Dismissed the discarded changes on all hosts.");
        return ExitCode.DONE;
    }
}
