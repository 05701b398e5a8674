package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.DroppedHandler;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.text.Printable;
import dev.holdfast.swarm.core.cluster.DroppedChange;
import dev.holdfast.swarm.loop.DroppedChanges;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** {@code holdfast dropped}. */
record DroppedCommand(Output output) implements Subcommand {
    /** Longer than the agent waits for one change. */
    private static final Duration TIMEOUT = Duration.ofSeconds(100);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("dropped", "Lists the changes that Docker dropped after a force.")
                .addPositional(CommonOptions.argument(
                        "NAME", "0..1", "only the service, config, network or node of that name"))
                .addOption(CommonOptions.flag(
                        "--put-back", "repeats them, removals too; replaces later changes to the same objects"))
                .addOption(CommonOptions.flag("--dismiss", "gives them all up, on all hosts"))
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        String name = parsed.matchedPositionalValue(0, "");
        boolean putsBack = parsed.hasMatchedOption("--put-back");
        if (parsed.hasMatchedOption("--dismiss")) {
            if (putsBack || !name.isEmpty()) {
                throw new ParameterException(
                        parsed.commandSpec().commandLine(), "--dismiss takes neither --put-back nor a name");
            }
            return dismiss(agent);
        }
        List<DroppedChange> changes = agent.ask("dropped", DroppedHandler.Listed.class).changes().stream()
                .filter(change -> name.isEmpty() || change.name().equals(name))
                .toList();
        if (changes.isEmpty()) {
            output.out().println("This host has kept no such change. If another one has, holdfast status names it.");
            return putsBack ? ExitCode.FAILED : ExitCode.DONE;
        }
        boolean failed = false;
        for (DroppedChange change : changes) {
            String failure = putsBack
                    ? agent.ask("dropped-put-back", change, DroppedChanges.Outcome.class)
                            .failure()
                    : null;
            output.out()
                    .println(Printable.shortLine(
                            change.text() + (putsBack ? ": " + Objects.requireNonNullElse(failure, "done") : "")));
            failed |= failure != null;
        }
        return failed ? ExitCode.FAILED : ExitCode.DONE;
    }

    private ExitCode dismiss(ControlClient agent) throws ControlException {
        List<String> silent =
                agent.ask("dropped-dismiss", DroppedHandler.Dismissed.class).silent();
        if (!silent.isEmpty()) {
            throw new ControlException(
                    "no answer from " + String.join(", ", silent) + "; run this again when they are back");
        }
        output.out().println("Dismissed.");
        return ExitCode.DONE;
    }
}
