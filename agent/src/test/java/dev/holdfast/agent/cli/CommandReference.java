package dev.holdfast.agent.cli;

import dev.holdfast.agent.reference.Markdown;
import java.io.PrintWriter;
import java.io.Writer;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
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

    private CommandReference() {}

    public static String markdown() {
        return commands().map(CommandReference::markdownSection).collect(Collectors.joining("\n"));
    }

    public static String man() {
        return commands().map(CommandReference::manSection).collect(Collectors.joining());
    }

    private static String markdownSection(CommandSpec command) {
        String text = "## " + name(command) + "\n\n"
                + joinLines(command.usageMessage().description()) + "\n";
        if (arguments(command).isEmpty()) {
            return text;
        }
        Stream<List<String>> rows = arguments(command).stream()
                .map(argument -> List.of(Markdown.code(usage(argument)), joinLines(argument.description())));
        return text + "\n" + Markdown.table(List.of("argument", "meaning"), rows);
    }

    private static String manSection(CommandSpec command) {
        return ".SS " + name(command) + "\n"
                + roffLine(joinLines(command.usageMessage().description()))
                + arguments(command).stream()
                        .map(argument ->
                                ".TP\n.B " + roffLine(usage(argument)) + roffLine(joinLines(argument.description())))
                        .collect(Collectors.joining());
    }

    private static Stream<CommandSpec> commands() {
        PrintWriter discarded = new PrintWriter(Writer.nullWriter());
        return leafCommands(CliFixtures.nonInteractive(discarded, discarded).buildRootSpec());
    }

    private static Stream<CommandSpec> leafCommands(CommandSpec command) {
        return command.subcommands().isEmpty()
                ? Stream.of(command)
                : command.subcommands().values().stream().flatMap(inner -> leafCommands(inner.getCommandSpec()));
    }

    private static String name(CommandSpec command) {
        return command.qualifiedName().substring("holdfast ".length());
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
        return argument.arity().min() == 0 ? "[" + argument.paramLabel() + "]" : argument.paramLabel();
    }

    private static String joinLines(String[] lines) {
        return String.join(" ", lines);
    }

    /** Escapes backslashes, hyphens and a leading control character for roff, the man page format. */
    private static String roffLine(String line) {
        return line.replace("\\", "\\e").replace("-", "\\-").replaceFirst("^[.']", "\\\\&$0") + "\n";
    }
}
