package dev.holdfast.agent.cli;

import dev.holdfast.agent.cli.Terminal.Colors;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.runtime.text.HostCommands;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import java.io.PrintWriter;
import java.util.List;

/**
 * The output streams and terminal of a {@link Subcommand}, with helpers for the common message formats.
 *
 * @param out standard output, for results
 * @param err standard error, for warnings, errors and progress
 * @param terminal the user's terminal, for prompts and colors
 */
record Output(PrintWriter out, PrintWriter err, Terminal terminal) {
    /**
     * Returns standard output behind a filter that replaces control characters, so that text from other hosts cannot
     * inject terminal escape sequences. {@code println} is for messages, and adapts their commands to this host;
     * {@code print} leaves data as it is.
     */
    @Override
    public PrintWriter out() {
        return adaptingCommands(Printable.writer(out));
    }

    /**
     * Returns a writer whose {@code println} rewrites suggested shell commands with {@link HostCommands}, so that they
     * also work on a host that runs Holdfast as a container.
     */
    static PrintWriter adaptingCommands(PrintWriter writer) {
        return new PrintWriter(writer) {
            @Override
            public void println(String line) {
                writer.println(HostCommands.adapt(line));
            }
        };
    }

    /** Clears the terminal. It writes to the field, because {@link #out()} would filter out the escape sequences. */
    void clearScreen() {
        out.print("\u001b[H\u001b[2J");
    }

    /** Prints one line for each warning. */
    void printWarnings(List<ConfigWarning> warnings) {
        warnings.forEach(warning -> err.println((warning.isError() ? "error: " : "warning: ") + warning.message()));
    }

    /** Prints one line for each warning and error of an invalid configuration. */
    ExitCode reportInvalidConfig(ConfigException e) {
        printWarnings(e.warnings());
        e.messages().forEach(message -> err.println("error: " + message));
        return ExitCode.CONFIGURATION;
    }

    /**
     * Prints the problems with the way this process's container was started, and returns whether the command may
     * continue. If there are errors, the warnings are omitted.
     */
    boolean reportContainer(List<Finding> findings) {
        boolean canContinue = findings.stream().noneMatch(Finding::isError);
        findings.stream()
                .filter(canContinue ? Finding::isProblem : Finding::isError)
                .forEach(finding -> err.println(
                        canContinue
                                ? "warning: " + finding.text() + " Action: " + String.join(" ", finding.remedy())
                                : "error: " + finding.text() + " ["
                                        + finding.code().label() + "]"));
        err.flush();
        return canContinue;
    }

    /** Prints the reason for a failure in one line. */
    ExitCode reportFailure(String message) {
        err.println("holdfast: " + joinLines(message));
        return ExitCode.FAILED;
    }

    /** Shows at once what a slow command is about to do. */
    void printStep(String step) {
        out.flush();
        err.println(step + "...");
        err.flush();
    }

    /** Prints indented JSON. */
    void printJson(Object value) {
        out().print(JsonCodec.writeIndented(value) + "\n");
    }

    /** Prints text, with colors if the terminal supports them. */
    void printText(String text) {
        printAdaptedText(HostCommands.adapt(text));
    }

    /** Like {@link #printText}, for text that already has each command in the form for the host that it is meant for. */
    void printAdaptedText(String text) {
        // Filter first, and then bypass out(), whose filter would also replace the escape sequences of the colors.
        String plain = Printable.lines(text);
        out.print(terminal.hasColors() ? Colors.paint(plain) : plain);
    }

    static String joinLines(String text) {
        return text.lines().map(String::strip).reduce((a, b) -> a + " " + b).orElse("");
    }
}
