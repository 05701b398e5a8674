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
 * waiting for automatic recovery. The command prints a preview and asks for confirmation first.
 */
record HealNowCommand(Output output) implements Subcommand {
    private static final Duration PREVIEW_TIMEOUT = Duration.ofSeconds(100);
    /**
     * Covers four steps that may each take over a minute: waiting for an operation in progress, forcing the new
     * cluster, electing a leader, and restoring the overlay networks.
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
                .paragraph(
                        "The other managers are quarantined first, so if they turn out to be running behind a network partition, their changes are kept.")
                .example("Review the effects, then confirm the recovery", "sudo holdfast heal now")
                .toSpec()
                .addOption(CommonOptions.flag("--yes", "Do not prompt for confirmation"))
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException, InterruptedException {
        Path runDir = CommonOptions.runDir(parsed);
        HealNow.Preview preview =
                new ControlClient(runDir, PREVIEW_TIMEOUT).send("heal-preview", HealNow.Preview.class);
        output.printText(describePreview(preview));
        output.out().flush();
        if (!preview.wouldForce()) {
            return output.reportFailure("nothing was changed: " + preview.explanation());
        }
        if (!parsed.hasMatchedOption("--yes") && !userConfirms()) {
            return output.reportFailure("the recovery was not confirmed, so nothing was"
                    + " changed; answer yes at the prompt, or use --yes");
        }
        HealNow.Outcome outcome = RecoverySteps.printWhile(
                output, runDir, () -> new ControlClient(runDir, HEAL_TIMEOUT).send("heal-now", HealNow.Outcome.class));
        return switch (outcome.result()) {
            case SUCCESS -> reportProgress(outcome);
            case FAILURE -> output.reportFailure("the forced recovery failed: " + outcome.detail());
            case CANCELED -> output.reportFailure("the forced recovery was canceled: " + outcome.detail());
            case RUNNING, UNKNOWN, INCOMPLETE ->
                output.reportFailure("the result of the forced recovery is unknown; to check, run: holdfast status");
        };
    }

    private ExitCode reportProgress(HealNow.Outcome outcome) {
        String leader = outcome.host() + " is now the Swarm's leader";
        return switch (outcome.progress().orElseThrow()) {
            case COMPLETE ->
                reportSuccess(
                        "The Swarm has recovered, and " + outcome.host()
                                + " is its leader. The services are restarting; run 'sudo docker service ls' to follow their progress.");
            case RESTART_DUE ->
                reportSuccess(leader + ". To complete the recovery, Holdfast is about to restart Docker, which also"
                        + " restarts Holdfast's container. To follow the progress, run: holdfast status");
            case RESTART_BLOCKED ->
                output.reportFailure(leader + ", but Holdfast cannot restart Docker to complete the recovery: "
                        + outcome.detail() + ". For the next step, run: holdfast status");
            case NETWORK_DOWN ->
                output.reportFailure(
                        leader + ", but its overlay networks did not come up. For the cause, run: holdfast status");
        };
    }

    private ExitCode reportSuccess(String text) {
        output.out().println(text);
        return ExitCode.DONE;
    }

    private boolean userConfirms() {
        return output.terminal().isInteractive()
                && output.terminal()
                        .ask("\nForce a new cluster from this host now? Type 'yes' to continue: ")
                        .filter(answer -> answer.strip().equalsIgnoreCase("yes"))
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
                case ANSWERS -> "reachable";
                case SILENT -> "unreachable";
                case NOT_ASKED -> "not probed";
            };
            text.append("Manager %s: %s\n".formatted(manager.name(), reachability));
        }
        for (HealNow.OverriddenCondition condition : preview.overridden()) {
            text.append("Overridden safety check: %s [%s]\n".formatted(condition.text(), condition.reason()));
        }
        if (preview.wouldForce()) {
            text.append("\nThis command makes this host the only manager of the Swarm, with the advertise address ")
                    .append(preview.advertise().orElseThrow())
                    .append(". The Swarm keeps this host's copy of the services, secrets, configs and networks.\n")
                    .append("The recovery stops the service containers on this host, and normally restarts Docker,")
                    .append(" which also stops all other containers.\n")
                    .append(preview.losses().isEmpty() ? "" : String.join(" ", preview.losses()) + "\n")
                    .append(
                            "If the other managers are still running behind a network partition, services run on both sides until it ends.\n");
        } else {
            text.append("\nThis host cannot force a new cluster: %s [%s]\n"
                    .formatted(preview.explanation(), preview.reason()));
        }
        return text.toString();
    }
}
