package dev.holdfast.agent.cli;

import dev.holdfast.agent.reference.Markdown;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Renders picocli's command model as Markdown and as a man page. {@code ReferenceTest} compares the results with
 * the checked-in documentation.
 */
public final class CommandReference {
    /** Options that the documentation explains once instead of under every command. */
    private static final Set<String> COMMON_OPTIONS = Set.of("--help", "--run-dir");

    /** Matches text in single quotes (group 1), or an option or absolute path (group 2). */
    private static final Pattern LITERAL =
            Pattern.compile("(?<!\\w)'([^']+)'(?!\\w)|(?<= )(--?[a-z][a-z-]*|/[\\w./]*\\w)");

    private CommandReference() {}

    public static String markdown() {
        return commands().map(CommandReference::markdownSection).collect(Collectors.joining("\n"));
    }

    public static String man() {
        return commands().map(CommandReference::manSection).collect(Collectors.joining());
    }

    private static String markdownSection(CommandSpec command) {
        List<String> blocks = new ArrayList<>();
        blocks.add("## " + name(command) + "\n");
        paragraphs(command).forEach(paragraph -> blocks.add(markdownText(paragraph) + "\n"));
        blocks.add("```text\nUsage: " + synopsis(command) + "\n```\n");
        if (!arguments(command).isEmpty()) {
            Stream<List<String>> rows = arguments(command).stream()
                    .map(argument -> List.of(Markdown.code(usage(argument)), markdownText(description(argument))));
            blocks.add(Markdown.table(List.of("Argument or option", "Description"), rows));
        }
        if (!examples(command).isEmpty()) {
            blocks.add("Examples:\n\n```sh\n" + String.join("\n", examples(command)) + "\n```\n");
        }
        return String.join("\n", blocks);
    }

    private static String manSection(CommandSpec command) {
        StringBuilder text = new StringBuilder(".SS " + roffLine(synopsis(command)));
        text.append(paragraphs(command).map(CommandReference::manText).collect(Collectors.joining(".PP\n")));
        for (ArgSpec argument : arguments(command)) {
            text.append(".TP\n.B ").append(roffLine(usage(argument))).append(manText(description(argument)));
        }
        if (!examples(command).isEmpty()) {
            text.append(".PP\nExamples:\n.IP \"\" 2\n.EX\n");
            examples(command).forEach(line -> text.append(roffLine(line)));
            text.append(".EE\n");
        }
        return text.toString();
    }

    /** Returns the commands that can be run, in the order of the reference. Groups such as "heal" are left out. */
    static Stream<CommandSpec> commands() {
        PrintWriter discarded = new PrintWriter(Writer.nullWriter());
        return leafCommands(CliFixtures.nonInteractive(discarded, discarded).buildRootSpec());
    }

    private static Stream<CommandSpec> leafCommands(CommandSpec command) {
        return command.subcommands().isEmpty()
                ? Stream.of(command)
                : command.subcommands().values().stream().flatMap(inner -> leafCommands(inner.getCommandSpec()));
    }

    static String name(CommandSpec command) {
        return command.qualifiedName().substring("holdfast ".length());
    }

    /** Returns the lines of the "Examples" section without their indentation: comments, commands and blank lines. */
    static List<String> examples(CommandSpec command) {
        return Stream.of(command.usageMessage().footer()).map(String::strip).toList();
    }

    private static String synopsis(CommandSpec command) {
        return new Help(command, Help.defaultColorScheme(Help.Ansi.OFF))
                .synopsis(0)
                .strip();
    }

    /** Returns the summary, as a sentence, and the paragraphs that follow it. */
    private static Stream<String> paragraphs(CommandSpec command) {
        String[] lines = command.usageMessage().description();
        return Stream.concat(Stream.of(lines[0] + "."), Stream.of(lines).skip(1).filter(line -> !line.isEmpty()));
    }

    private static List<ArgSpec> arguments(CommandSpec command) {
        return Stream.<ArgSpec>concat(
                        command.positionalParameters().stream(),
                        command.options().stream().filter(option -> !COMMON_OPTIONS.contains(option.longestName())))
                .filter(argument -> !argument.hidden())
                .toList();
    }

    private static String usage(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : " " + option.paramLabel());
        }
        return argument.paramLabel();
    }

    private static String description(ArgSpec argument) {
        return String.join(" ", argument.description());
    }

    private static String markdownText(String text) {
        return LITERAL.matcher(text).replaceAll("`$1$2`");
    }

    private static String manText(String text) {
        return escapeHyphens(LITERAL.matcher(text.replace("\\", "\\e")).replaceAll("\\\\fB$1$2\\\\fR")) + "\n";
    }

    /** Escapes backslashes, hyphens and a leading control character for roff, the man page format. */
    private static String roffLine(String line) {
        return escapeHyphens(line.replace("\\", "\\e")).replaceFirst("^[.']", "\\\\&$0") + "\n";
    }

    private static String escapeHyphens(String text) {
        return text.replace("-", "\\-");
    }
}
