package dev.holdfast.agent.cli;

import dev.holdfast.agent.commands.ControlCommands;
import dev.holdfast.agent.control.ControlClient;
import dev.holdfast.agent.control.ControlException;
import dev.holdfast.agent.history.Event;
import dev.holdfast.agent.text.Layout;
import java.time.Duration;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** {@code holdfast history}. */
record HistoryCommand(Output output) implements Subcommand {
    private static final DateTimeFormatter DAY = DateTimeFormatter.ofPattern("EEEE, uuuu-MM-dd", Locale.US);

    @Override
    public CommandSpec spec() {
        return CommonOptions.command("history", "Tells what has happened on all hosts, oldest first.")
                .addOption(CommonOptions.json())
                .addOption(CommonOptions.runDir());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ControlException {
        ControlCommands.Past past = new ControlClient(CommonOptions.runDir(parsed), Duration.ofSeconds(10))
                .ask("history", ControlCommands.Past.class);
        if (parsed.hasMatchedOption("--json")) {
            output.json(past);
        } else {
            output.text(text(past.events()) + Layout.after("\nStill open:\n", Layout.findings(past.problems())));
        }
        return ExitCode.DONE;
    }

    private static String text(List<Event> events) {
        StringBuilder text = new StringBuilder();
        String day = "";
        for (Event event : events) {
            ZonedDateTime at = event.at().atZone(ZoneId.systemDefault());
            if (!day.equals(DAY.format(at))) {
                day = DAY.format(at);
                text.append(day).append('\n');
            }
            text.append(String.format(
                    Locale.ROOT, "  %tT  %-16s  %s\n", at, event.kind().label(), event.text()));
        }
        return events.isEmpty() ? "Nothing has happened yet.\n" : text.toString();
    }
}
