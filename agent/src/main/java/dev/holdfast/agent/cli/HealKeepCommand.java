package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.HealKeep;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.swarm.loop.KeepRequests;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast heal keep}, with which an operator chooses between two copies of the Swarm's state. */
record HealKeepCommand(Output output) implements Subcommand {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("keep", "Choose which side of a split Swarm to keep")
                .paragraph("Ends a quarantine that Holdfast cannot end without discarding changes. The Swarm keeps the"
                        + " services, secrets, configs and networks of HOST, and the managers on the other side join it."
                        + " If HOST has no leader, it forces a new cluster first.")
                .paragraph(
                        "Run the command on any manager. It shows the effects and asks for confirmation first."
                                + " Changes that only the other side has are discarded, so repeat them afterward. No volume is deleted.")
                .example("Keep the state of cube02 and the managers on its side", "sudo holdfast heal keep cube02")
                .toSpec()
                .addPositional(CommonOptions.argument("HOST", "1", "Name of a manager, as shown by 'holdfast status'"))
                .addOption(CommonOptions.flag("--yes", "Do not prompt for confirmation"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        String host = parsed.matchedPositionalValue(0, "");
        ControlClient agent = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT);
        output.printText(describe(agent.send(
                "heal-keep", new HealKeep.Request(host, /* confirmed= */ false), KeepRequests.Effect.class)));
        output.out().flush();
        if (!parsed.hasMatchedOption("--yes") && !userConfirms()) {
            return output.reportFailure(
                    "the choice was not confirmed, so nothing was changed; answer yes at the prompt, or use --yes");
        }
        agent.send("heal-keep", new HealKeep.Request(host, /* confirmed= */ true), KeepRequests.Effect.class);
        output.out()
                .println(
                        "Holdfast is merging the Swarm, which takes about a minute. To follow the progress, run: holdfast status");
        return ExitCode.DONE;
    }

    private boolean userConfirms() {
        return output.terminal().isInteractive()
                && output.terminal()
                        .ask("\nDiscard the other side's changes? Type 'yes' to continue: ")
                        .filter(answer -> answer.strip().equalsIgnoreCase("yes"))
                        .isPresent();
    }

    static String describe(KeepRequests.Effect effect) {
        String kept = TextFormat.joinWithAnd(effect.kept());
        String discarded = TextFormat.joinWithAnd(effect.discarded());
        String differences = TextFormat.joinWithAnd(effect.differences());
        return (differences.isEmpty() ? "" : "The two sides differ in " + differences + ".\n")
                + "The Swarm keeps the services, secrets, configs and networks of " + kept + ".\n"
                + (effect.deleted().isEmpty()
                        ? ""
                        : "This choice deletes " + TextFormat.joinWithAnd(effect.deleted()) + ".\n")
                + (effect.forces() ? kept + " has no leader, so it forces a new cluster and restarts Docker.\n" : "")
                + "Changes that were made only on " + discarded + " are discarded, and the tasks there restart.\n";
    }
}
