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
                        "test", "Checks whether the services are whole: tasks, networks, published ports. Exit 0: yes.")
                .addOption(CommonOptions.flag("--json", "prints JSON"))
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) {
        try {
            JsonNode answer = new ControlClient(CommonOptions.runDir(parsed), Duration.ofSeconds(40)).ask("test");
            boolean whole = answer.path("whole").asBoolean();
            if (parsed.hasMatchedOption("--json")) {
                output.json(answer);
            } else {
                StringBuilder text = new StringBuilder();
                answer.path("checks")
                        .forEach(check -> text.append(check.path("good").asBoolean() ? "ok    " : "FAULT ")
                                .append(check.path("from").asText())
                                .append(": ")
                                .append(check.path("text").asText())
                                .append('\n'));
                output.text(text.append(
                                whole
                                        ? "The services are whole.\n"
                                        : answer.path("known").asBoolean()
                                                ? "The services are not whole.\n"
                                                : "This host can't tell: run it on a manager that has a leader.\n")
                        .toString());
            }
            return whole ? ExitCode.DONE : ExitCode.FAILED;
        } catch (ControlException e) {
            return output.failed(String.valueOf(e.getMessage()));
        }
    }
}
