package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.TextFormat;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast history}, which prints the cluster's events by day, and then the open problems. */
record HistoryCommand(Output output) implements Subcommand {
    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final DateTimeFormatter DAY_FORMAT = DateTimeFormatter.ofPattern("EEEE, uuuu-MM-dd", Locale.US);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("history", "Show recent events on all hosts")
                .paragraph("Lists events such as failovers and recoveries, oldest first, followed by the problems"
                        + " that are still open.")
                .toSpec()
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlCommands.HistoryResponse history = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .send("history", ControlCommands.HistoryResponse.class);
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(history);
        } else {
            output.printAdaptedText(format(history, ZoneId.systemDefault()));
        }
        return ExitCode.DONE;
    }

    static String format(ControlCommands.HistoryResponse history, ZoneId zone) {
        return HostCommands.adapt(formatEvents(history.events(), zone))
                + TextFormat.prefixIfPresent(
                        "\nStill open:\n",
                        TextFormat.foldedFindings(history.problems().stream()
                                .filter(Finding::isProblem)
                                .toList()));
    }

    private static String formatEvents(List<Event> events, ZoneId zone) {
        StringBuilder text = new StringBuilder();
        String currentDay = "";
        for (Event event : events) {
            ZonedDateTime time = event.at().atZone(zone);
            // The heading is repeated when daylight saving time begins or ends.
            String day = DAY_FORMAT.format(time) + " (" + TextFormat.zoneName(time) + ")";
            if (!currentDay.equals(day)) {
                currentDay = day;
                text.append(currentDay).append('\n');
            }
            text.append(String.format(
                    Locale.ROOT, "  %tT  %-16s  %s\n", time, event.kind().label(), event.text()));
        }
        return events.isEmpty() ? "No events have been recorded yet.\n" : text.toString();
    }
}
