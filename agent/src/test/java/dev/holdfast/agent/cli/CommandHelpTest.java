package dev.holdfast.agent.cli;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.Writer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;
import picocli.CommandLine.Model.CommandSpec;

/** Tests the layout and style of the help, and that its examples are valid command lines. */
class CommandHelpTest {
    /** Captures the arguments of {@code holdfast} in a shell command line, up to a redirection or a pipe. */
    private static final Pattern ARGUMENTS = Pattern.compile("holdfast ([^<>|)]+)");

    @Test
    void printsUsageDescriptionArgumentsOptionsAndExamples() {
        StringWriter out = new StringWriter();

        assertThat(cli(out).run("get", "--help")).isEqualTo(ExitCode.DONE);
        assertThat(out.toString()).isEqualTo("""
                Usage: holdfast get [OPTIONS] [KEY]

                Show the cluster-wide settings

                Shows the policy, the witnesses and the alert URL that are in effect on this
                host, and where each value comes from. The alert URL may contain a secret, so
                it is shortened unless you request it by KEY.

                Arguments:
                      [KEY]           Setting to print: 'policy', 'witnesses' or 'alerts'
                                        (default: all)

                Options:
                  -h, --help          Show this help
                      --json          Print JSON instead of text
                      --run-dir=DIR   Runtime directory of the agent (default: /run/holdfast)

                Examples:
                  # Show all settings
                  sudo holdfast get

                  # Print the full alert URL
                  sudo holdfast get alerts
                """);
    }

    static Stream<Arguments> examples() {
        return CommandReference.commands()
                .flatMap(command -> CommandReference.examples(command).stream()
                        .filter(line -> !line.isEmpty() && !line.startsWith("#"))
                        .map(line -> Arguments.of(CommandReference.name(command), line)));
    }

    @ParameterizedTest
    @MethodSource("examples")
    void parsesEveryExampleAsItsOwnCommand(String command, String example) {
        Matcher arguments = ARGUMENTS.matcher(example);
        assertThat(arguments.find()).isTrue();

        CommandLine parsed = new CommandLine(cli(Writer.nullWriter()).buildRootSpec())
                .parseArgs(arguments.group(1).strip().split(" +", -1))
                .asCommandLineList()
                .getLast();

        assertThat(CommandReference.name(parsed.getCommandSpec())).isEqualTo(command);
    }

    /** A wrapped example could not be pasted into a shell. */
    @ParameterizedTest
    @MethodSource("examples")
    void printsEveryExampleOnOneLine(String command, String example) {
        StringWriter out = new StringWriter();

        assertThat(cli(out).run((command + " --help").split(" ", -1))).isEqualTo(ExitCode.DONE);
        assertThat(out.toString().lines()).contains("  " + example);
    }

    @Test
    void capitalizesSummariesAndOptionsWithoutFinalPeriod() {
        assertThat(shortTexts(cli(Writer.nullWriter()).buildRootSpec()))
                .allSatisfy(text -> assertThat(text).matches("[A-Z].*[^.]"));
    }

    /** Returns the summaries and the descriptions of all arguments, of a command and of its subcommands. */
    private static Stream<String> shortTexts(CommandSpec command) {
        Stream<String> own = Stream.concat(
                Stream.of(command.usageMessage().description()[0]),
                command.args().stream().flatMap(argument -> Stream.of(argument.description())));
        return Stream.concat(
                own, command.subcommands().values().stream().flatMap(inner -> shortTexts(inner.getCommandSpec())));
    }

    private static Cli cli(Writer out) {
        return CliFixtures.nonInteractive(new PrintWriter(out), new PrintWriter(Writer.nullWriter()));
    }
}
