package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.HealNow;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.runtime.ControlException;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast heal now}, with which an operator forces a new Swarm cluster from this host without
 * waiting for automatic healing. The command prints a preview and asks for confirmation first.
 */
record HealNowCommand(Output output) implements Subcommand {
    private static final Duration PREVIEW_TIMEOUT = Duration.ofSeconds(100);
    /**
     * Covers four steps that may each take over a minute: waiting for an operation in progress, the force, the
     * leader election, and the recovery of the overlay network.
     */
    private static final Duration HEAL_TIMEOUT = Duration.ofMinutes(6);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("now", "Force a new Swarm cluster from this host")
                .paragraph("Recovers from a quorum loss by making this host the only manager. The command shows the"
                        + " effects and asks for confirmation first. It restarts Docker, which stops all containers"
                        + " on this host.")
                .paragraph("It overrides the policy, the waiting periods and the witnesses, but refuses to run if a"
                        + " leader is visible, an election may be in progress, or the reachable managers could form"
                        + " a quorum.")
                .paragraph("Make sure that the other managers are really down. If a majority is still running behind"
                        + " a network partition, this command causes split-brain, and the majority's later changes"
                        + " to the Swarm are discarded.")
                .example("Review the effects, then confirm the recovery", "sudo holdfast heal now")
                .toSpec()
                .addOption(CommonOptions.flag("--yes", "Do not prompt for confirmation"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        Path runDir = CommonOptions.runDir(parsed);
        HealNow.Preview preview =
                new ControlClient(runDir, PREVIEW_TIMEOUT).send("heal-preview", HealNow.Preview.class);
        output.printText(describePreview(preview));
        output.out().flush();
        if (!preview.wouldForce()) {
            return output.reportFailure("nothing was done: " + preview.explanation());
        }
        if (!parsed.hasMatchedOption("--yes") && !userConfirms()) {
            return output.reportFailure("nothing was done: answer yes at a terminal, or use --yes");
        }
        HealNow.Outcome outcome = new ControlClient(runDir, HEAL_TIMEOUT).send("heal-now", HealNow.Outcome.class);
        String text = describeOutcome(outcome);
        if (!outcome.networkWorks()) {
            return output.reportFailure(text);
        }
        output.out().println(text);
        return ExitCode.DONE;
    }

    private boolean userConfirms() {
        return output.terminal().isInteractive()
                && output.terminal()
                        .ask("\nForce a new cluster from this host now? Type yes: ")
                        .filter(answer -> answer.strip().equals("yes"))
                        .isPresent();
    }

    private static String describePreview(HealNow.Preview preview) {
        StringBuilder text = new StringBuilder();
        text.append("Swarm: ")
                .append(preview.state().map(Object::toString).orElse("not checked yet"))
                .append(": ")
                .append(preview.detail())
                .append('\n');
        for (HealNow.OtherManager manager : preview.managers()) {
            String reachability = switch (manager.liveness()) {
                case ANSWERS -> "answers";
                case SILENT -> "does not answer";
                case NOT_ASKED -> "could not be asked";
            };
            text.append("Manager %s: %s\n".formatted(manager.name(), reachability));
        }
        for (HealNow.OverriddenCondition condition : preview.overridden()) {
            text.append("Condition [%s]: %s; heal now overrides it\n".formatted(condition.reason(), condition.text()));
        }
        if (preview.wouldForce()) {
            text.append("\nThis command makes this host the only manager of the Swarm, advertising ")
                    .append(preview.advertise().orElseThrow())
                    .append(". Services, secrets, configs and networks stay as this host knows them.\n")
                    .append("It stops the service containers here, and restarts Docker,")
                    .append(" which stops the other containers too.\n")
                    .append("If a majority of managers still runs where this host can't reach it, all changes that it")
                    .append(" makes from now on will be lost.\n");
        } else {
            text.append("\nThis command can't heal here [%s]: %s\n".formatted(preview.reason(), preview.explanation()));
        }
        return text.toString();
    }

    private static String describeOutcome(HealNow.Outcome outcome) {
        return switch (outcome.result()) {
            case SUCCESS -> {
                if (outcome.networkWorks()) {
                    yield "healed, this host leads the Swarm (" + outcome.detail()
                            + "). The services restart now; docker service ls shows when they run";
                }
                yield "this host leads the Swarm, but its overlay network is dead: restart Docker (" + outcome.detail()
                        + ")";
            }
            case FAILURE -> "the force did not help (" + outcome.detail() + ")";
            case CANCELLED -> "nothing was forced: " + outcome.detail();
            case RUNNING, UNKNOWN, INCOMPLETE -> "the result is not known; see: holdfast status";
        };
    }
}
