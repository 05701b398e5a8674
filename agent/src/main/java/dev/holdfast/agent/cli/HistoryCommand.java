package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.commands.ControlCommands;
import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.TextFormat;
import dev.holdfast.config.text.Durations;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalTime;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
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
                .example("Show what has happened in the last two hours", "holdfast history --since 2h")
                .example("Show the last ten events", "holdfast history -n 10")
                .toSpec()
                .addOption(CommonOptions.option(
                        "--since",
                        "TIME",
                        "Show only the events since TIME, such as 14:30, 30m, 2d, 2027-01-05 or 2027-01-05T14:30"))
                .addOption(OptionSpec.builder("-n", "--tail")
                        .paramLabel("COUNT")
                        .type(int.class)
                        .description("Show only the last COUNT events (default: all)")
                        .build())
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        Instant since = parsed.hasMatchedOption("--since")
                ? parseTime(parsed.matchedOptionValue("--since", ""), ZonedDateTime.now(ZoneId.systemDefault()))
                        .orElseThrow(
                                () -> new ParameterException(
                                        parsed.commandSpec().commandLine(),
                                        "--since takes a duration such as 30m or 2d, or a time such as 14:30 or 2027-01-05T14:30"))
                : Instant.MIN;
        int count = parsed.matchedOptionValue("-n", Integer.MAX_VALUE);
        if (count < 0) {
            throw new ParameterException(parsed.commandSpec().commandLine(), "-n takes a number that is not negative");
        }
        ControlCommands.HistoryResponse all = new ControlClient(CommonOptions.runDir(parsed), TIMEOUT)
                .send("history", ControlCommands.HistoryResponse.class);
        List<Event> recent = all.events().stream()
                .filter(event -> !event.at().isBefore(since))
                .toList();
        ControlCommands.HistoryResponse history = new ControlCommands.HistoryResponse(
                recent.subList(Math.max(0, recent.size() - count), recent.size()), all.problems());
        if (parsed.hasMatchedOption("--json")) {
            output.printJson(history);
        } else {
            output.printAdaptedText(format(history, ZoneId.systemDefault()));
        }
        return ExitCode.DONE;
    }

    /** Parses a duration before {@code now}, a date, a time of day in the last 24 hours, or a date with a time. */
    static Optional<Instant> parseTime(String argument, ZonedDateTime now) {
        String text = argument.strip().toLowerCase(Locale.ROOT);
        try {
            if (text.equals("today") || text.equals("yesterday")) {
                return Optional.of(now.truncatedTo(ChronoUnit.DAYS)
                        .minusDays(text.equals("today") ? 0 : 1)
                        .toInstant());
            }
            if (text.matches("\\d\\d?:.*")) {
                ZonedDateTime today = now.with(LocalTime.parse(text.indexOf(':') == 1 ? "0" + text : text));
                return Optional.of((today.isAfter(now) ? today.minusDays(1) : today).toInstant());
            }
            if (text.matches("\\d{4}-.*")) {
                String dateTime = text.matches("[\\d-]+") ? text + "T00:00" : text.replace(' ', 'T');
                return Optional.of(Instant.from(DateTimeFormatter.ISO_DATE_TIME
                        .withZone(now.getZone())
                        .parse(dateTime.toUpperCase(Locale.ROOT))));
            }
            return Optional.of(now.toInstant().minus(Durations.parse(text.replaceFirst("^-| ago$", ""))));
        } catch (DateTimeException | IllegalArgumentException | ArithmeticException e) {
            return Optional.empty();
        }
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
        return events.isEmpty() ? "There are no events to show.\n" : text.toString();
    }
}
