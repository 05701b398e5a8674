package dev.holdfast.agent.cli;

import dev.holdfast.agent.reference.Markdown;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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

    /** Replaces the help's summary of the policies, which the manual describes in one place. */
    private static final String POLICY_LINK =
            "`policy` is the [recovery policy](../explanation/recovery.md#policies): `guarded`, `manual` or `observe`.";

    private CommandReference() {}

    /** Describes an option that several commands share only once, and leaves the examples to the help and man page. */
    public static String markdown() {
        Map<List<String>, List<String>> commandsByOption = new LinkedHashMap<>();
        commands()
                .forEach(command -> arguments(command).stream()
                        .filter(ArgSpec::isOption)
                        .forEach(option -> commandsByOption
                                .computeIfAbsent(markdownRow(option), _ -> new ArrayList<>())
                                .add(Markdown.code(name(command)))));
        commandsByOption.values().removeIf(names -> names.size() == 1);
        Stream<List<String>> rows = commandsByOption.entrySet().stream()
                .map(option -> List.of(
                        option.getKey().getFirst(),
                        String.join(", ", option.getValue()),
                        option.getKey().getLast()));
        return Markdown.table(List.of("Shared option", "Commands", "Description"), rows)
                + commands()
                        .map(command -> "\n" + markdownSection(command, commandsByOption.keySet()))
                        .collect(Collectors.joining());
    }

    public static String man() {
        return commands().map(CommandReference::manSection).collect(Collectors.joining());
    }

    private static String markdownSection(CommandSpec command, Set<List<String>> sharedRows) {
        List<String> blocks = new ArrayList<>();
        blocks.add("## " + name(command) + "\n");
        blocks.add(Markdown.code(synopsis(command)) + "\n");
        paragraphs(command)
                .map(paragraph -> paragraph.startsWith("'policy' ") ? POLICY_LINK : markdownText(paragraph))
                .forEach(paragraph -> blocks.add(paragraph + "\n"));
        Map<Boolean, List<List<String>>> rows = arguments(command).stream()
                .map(CommandReference::markdownRow)
                .collect(Collectors.partitioningBy(sharedRows::contains));
        if (!rows.get(false).isEmpty()) {
            blocks.add(Markdown.table(List.of("Argument", "Description"), rows.get(false).stream()));
        }
        if (!rows.get(true).isEmpty()) {
            blocks.add(rows.get(true).stream()
                    .map(List::getFirst)
                    .collect(Collectors.joining(", ", "Shared options: ", "\n")));
        }
        return String.join("\n", blocks);
    }

    private static List<String> markdownRow(ArgSpec argument) {
        return List.of(Markdown.code(usage(argument)), markdownText(description(argument)));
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
