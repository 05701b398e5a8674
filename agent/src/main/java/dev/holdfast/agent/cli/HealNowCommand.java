package dev.holdfast.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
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
        JsonNode preview = new ControlClient(runDir, PREVIEW_TIMEOUT).ask("heal-preview", JsonNode.class);
        output.text(preview(preview));
        output.out().flush();
        if (!preview.path("wouldForce").asBoolean()) {
            return output.failed(
                    "nothing was done: " + preview.path("explanation").asText());
        }
        if (!parsed.hasMatchedOption("--yes") && !userConfirms()) {
            return output.failed("nothing was done: answer yes at a terminal, or use --yes");
        }
        JsonNode outcome = new ControlClient(runDir, HEAL_TIMEOUT).ask("heal-now", JsonNode.class);
        String text = outcome(outcome);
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

    /** What {@code heal now} would do, shown before the user confirms. */
    private static String preview(JsonNode preview) {
        StringBuilder text = new StringBuilder();
        text.append("Swarm: ")
                .append(preview.path("state").asText("not checked yet"))
                .append(": ")
                .append(preview.path("detail").asText())
                .append('\n');
        for (JsonNode manager : preview.path("managers")) {
            text.append("Manager ")
                    .append(manager.path("name").asText())
                    .append(": ")
                    .append(
                            switch (manager.path("answer").asText()) {
                                case "answers" -> "answers";
                                case "silent" -> "does not answer";
                                default -> "could not be asked";
                            })
                    .append('\n');
        }
        for (JsonNode overruled : preview.path("overruled")) {
            text.append("Condition [")
                    .append(overruled.path("reason").asText())
                    .append("]: ")
                    .append(overruled.path("text").asText())
                    .append("; heal now overrides it\n");
        }
        if (preview.path("wouldForce").asBoolean()) {
            text.append("\nThis command makes this host the only manager of the Swarm, advertising ")
                    .append(preview.path("advertise").asText())
                    .append(". Services, secrets, configs and networks stay as this host knows them.\n")
                    .append("If a majority of managers still runs where this host can't reach it, all changes that it")
                    .append(" makes from now on will be lost.\n");
        } else {
            text.append("\nThis command can't heal here [")
                    .append(preview.path("reason").asText())
                    .append("]: ")
                    .append(preview.path("explanation").asText())
                    .append('\n');
        }
        return text.toString();
    }
    /** What {@code heal now} did, in one line. */
    private static String outcome(JsonNode outcome) {
        return switch (outcome.path("result").asText("")) {
            case "success" ->
                "healed, this host leads the Swarm (" + outcome.path("detail").asText()
                        + "). The services restart now; holdfast test shows when they are whole";
            case "network-dead" ->
                "this host leads the Swarm, but its overlay network is dead: restart Docker ("
                        + outcome.path("detail").asText() + ")";
            case "failure" ->
                "the force did not help (" + outcome.path("detail").asText() + ")";
            default ->
                "nothing was forced: " + outcome.path("explanation").asText() + " ["
                        + outcome.path("reason").asText() + "]";
        };
    }
}
