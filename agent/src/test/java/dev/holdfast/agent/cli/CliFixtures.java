package dev.holdfast.agent.cli;

import dev.holdfast.agent.runtime.text.Printable;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine;
import picocli.CommandLine.ParseResult;

/** Creates command lines for tests. They never prompt or use colors, even if the tests run at a terminal. */
public final class CliFixtures {
    private CliFixtures() {}

    /** Returns a command line on which {@code holdfast run} does nothing. */
    public static Cli nonInteractive(PrintWriter out, PrintWriter err) {
        return nonInteractive((_, _, _) -> {}, out, err);
    }

    /** Parses the arguments without running the command, and returns all mistakes in them. */
    public static List<Exception> parse(String... arguments) {
        PrintWriter discarded = new PrintWriter(Writer.nullWriter());
        CommandLine root = new CommandLine(nonInteractive(discarded, discarded).buildRootSpec());
        collectErrors(root);
        List<Exception> errors = new ArrayList<>();
        for (ParseResult parsed = root.parseArgs(arguments); parsed != null; parsed = parsed.subcommand()) {
            errors.addAll(parsed.errors());
        }
        return errors;
    }

    private static void collectErrors(CommandLine command) {
        command.getCommandSpec().parser().collectErrors(true);
        command.getSubcommands().values().forEach(CliFixtures::collectErrors);
    }

    /** Returns a command line on which {@code holdfast run} calls the runner. */
    public static Cli nonInteractive(Cli.Runner runner, PrintWriter out, PrintWriter err) {
        return new Cli(runner, new Output(out, Printable.writer(err), Terminal.NON_INTERACTIVE));
    }
}
