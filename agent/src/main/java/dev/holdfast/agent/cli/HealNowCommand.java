package dev.holdfast.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.status.HealText;
import java.nio.file.Path;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast heal now}: shows what it would do, and does it after the user confirms. */
record HealNowCommand(Output output) implements Subcommand {
    private static final Duration PREVIEW_TIMEOUT = Duration.ofSeconds(100);
    /** Forcing the new cluster may take a minute. Waiting for this node to lead may take another. */
    private static final Duration HEAL_TIMEOUT = Duration.ofSeconds(260);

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
        JsonNode preview = new ControlClient(runDir, PREVIEW_TIMEOUT).ask("heal-preview");
        output.text(HealText.preview(preview));
        output.out().flush();
        if (!preview.path("wouldForce").asBoolean()) {
            return output.failed(
                    "nothing was done: " + preview.path("explanation").asText());
        }
        if (!parsed.hasMatchedOption("--yes") && !userConfirms()) {
            return output.failed("nothing was done: answer yes at a terminal, or use --yes");
        }
        JsonNode outcome = new ControlClient(runDir, HEAL_TIMEOUT).ask("heal-now");
        String text = HealText.outcome(outcome);
        if (!outcome.path("result").asText().equals("success")) {
            return output.failed(text);
        }
        output.out().println(text);
        return ExitCode.DONE;
    }

    private boolean userConfirms() {
        return output.terminal().isPresent()
                && output.terminal()
                        .ask(
                                "\nForce a new cluster from this host now? It stops the service containers here for half a minute,"
                                        + " and may restart Docker, which stops the other containers too. Type yes: ")
                        .filter(answer -> answer.strip().equals("yes"))
                        .isPresent();
    }
}
