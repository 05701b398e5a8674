package dev.holdfast.agent.cli;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import java.time.Duration;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast test}. */
record TestCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommonOptions.command(
                        "test",
                        "Checks whether the services are whole: tasks, networks, published ports. Exit 0: no fault.")
                .addOption(CommonOptions.json())
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        JsonNode answer =
                new ControlClient(CommonOptions.runDir(parsed), Duration.ofSeconds(40)).ask("test", JsonNode.class);
        boolean whole = answer.path("whole").asBoolean();
        if (parsed.hasMatchedOption("--json")) {
            output.json(answer);
        } else {
            StringBuilder text = new StringBuilder();
            answer.path("checks")
                    .forEach(check -> text.append(mark(check))
                            .append(check.path("from").asText())
                            .append(": ")
                            .append(check.path("text").asText())
                            .append('\n'));
            output.text(text.append(summary(answer)).append('\n').toString());
        }
        return whole ? ExitCode.DONE : ExitCode.FAILED;
    }

    private static String mark(JsonNode check) {
        if (!check.path("good").asBoolean()) {
            boolean open = !check.path("checked").asBoolean()
                    && check.path("text").asText().contains("not known yet");
            return open ? "?     " : "FAULT ";
        }
        return check.path("checked").asBoolean(true) ? "ok    " : "?     ";
    }

    private static String summary(JsonNode answer) {
        if (!answer.path("known").asBoolean()) {
            return "This host can't tell: that takes a leader. See holdfast heal status, or run this on another manager.";
        }
        if (!answer.path("whole").asBoolean()) {
            return answer.path("checks")
                            .valueStream()
                            .allMatch(check -> check.path("good").asBoolean()
                                    || !check.path("checked").asBoolean())
                    ? "It is not known whether the services are whole: an agent does not answer, or a new leader has not heard all nodes yet."
                    : "The services are not whole.";
        }
        return answer.path("complete").asBoolean(true)
                ? "The services are whole."
                : "No fault was found, but the lines with ? name what was not checked.";
    }
}
