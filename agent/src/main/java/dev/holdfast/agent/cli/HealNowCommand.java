package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.HealNow;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast heal now}: shows what it would do, and does it after the user confirms. */
record HealNowCommand(Output output) implements Subcommand {
    private static final Duration PREVIEW_TIMEOUT = Duration.ofSeconds(100);
    /** The wait for the slot, the force, the election and the network may each take over a minute. */
    private static final Duration HEAL_TIMEOUT = Duration.ofMinutes(6);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command(
                        "now",
                        "Forces a new cluster from this host. Shows the effects and asks first. Overrides the policy, hold, "
                                + "pauses and witnesses, but never a leader, an election or managers that answer.")
                .addOption(CommonOptions.flag("--yes", "does not ask"))
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        Path runDir = CommonOptions.runDir(parsed);
        HealNow.Preview preview = new ControlClient(runDir, PREVIEW_TIMEOUT).ask("heal-preview", HealNow.Preview.class);
        output.text(preview(preview));
        output.out().flush();
        if (!preview.wouldForce()) {
            return output.failed("nothing was done: " + preview.explanation());
        }
        if (!parsed.hasMatchedOption("--yes") && !userConfirms()) {
            return output.failed("nothing was done: answer yes at a terminal, or use --yes");
        }
        HealNow.Outcome outcome = new ControlClient(runDir, HEAL_TIMEOUT).ask("heal-now", HealNow.Outcome.class);
        String text = outcome(outcome);
        if (!outcome.networkWorks()) {
            return output.failed(text);
        }
        output.out().println(text);
        return ExitCode.DONE;
    }

    private boolean userConfirms() {
        return output.terminal().isPresent()
                && output.terminal()
                        .ask("\nForce a new cluster from this host now? Type yes: ")
                        .filter(answer -> answer.strip().equals("yes"))
                        .isPresent();
    }

    /** What {@code heal now} would do, shown before the user confirms. */
    private static String preview(HealNow.Preview preview) {
        StringBuilder text = new StringBuilder();
        text.append("Swarm: ")
                .append(Objects.toString(preview.state(), "not checked yet"))
                .append(": ")
                .append(preview.detail())
                .append('\n');
        for (HealNow.Other manager : preview.managers()) {
            text.append("Manager ")
                    .append(manager.name())
                    .append(": ")
                    .append(
                            switch (manager.answer()) {
                                case ANSWERS -> "answers";
                                case SILENT -> "does not answer";
                                case NOT_ASKED -> "could not be asked";
                            })
                    .append('\n');
        }
        for (HealNow.Overruled overruled : preview.overruled()) {
            text.append("Condition [")
                    .append(overruled.reason())
                    .append("]: ")
                    .append(overruled.text())
                    .append("; heal now overrides it\n");
        }
        if (preview.wouldForce()) {
            text.append("\nThis command makes this host the only manager of the Swarm, advertising ")
                    .append(preview.advertise())
                    .append(". Services, secrets, configs and networks stay as this host knows them.\n")
                    .append("It stops the service containers here for half a minute, and restarts Docker,")
                    .append(" which stops the other containers too.\n")
                    .append("If a majority of managers still runs where this host can't reach it, all changes that it")
                    .append(" makes from now on will be lost.\n");
        } else {
            text.append("\nThis command can't heal here [")
                    .append(preview.reason())
                    .append("]: ")
                    .append(preview.explanation())
                    .append('\n');
        }
        return text.toString();
    }
    /** What {@code heal now} did, in one line. */
    private static String outcome(HealNow.Outcome outcome) {
        return switch (outcome.result()) {
            case SUCCESS ->
                outcome.networkWorks()
                        ? "healed, this host leads the Swarm (" + outcome.detail()
                                + "). The services restart now; docker service ls shows when they run"
                        : "this host leads the Swarm, but its overlay network is dead: restart Docker ("
                                + outcome.detail() + ")";
            case FAILURE -> "the force did not help (" + outcome.detail() + ")";
            case CANCELLED -> "nothing was forced: " + outcome.detail();
            case RUNNING, UNKNOWN -> "the result is not known; see: holdfast heal status";
        };
    }
}
