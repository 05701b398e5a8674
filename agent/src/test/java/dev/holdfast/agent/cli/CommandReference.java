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

/** The commands for the reference and for the man page, from picocli's model. */
public final class CommandReference {
    /** Both pages explain these once. */
    private static final Set<String> COMMON = Set.of("--help", "--run-dir");

    private CommandReference() {}

    public static String markdown() {
        return commands().map(CommandReference::section).collect(Collectors.joining("\n"));
    }

    public static String man() {
        return commands().map(CommandReference::manSection).collect(Collectors.joining());
    }

    private static String section(CommandSpec command) {
        String text =
                "## " + name(command) + "\n\n" + sentence(command.usageMessage().description()) + "\n";
        return arguments(command).isEmpty()
                ? text
                : text + "\n"
                        + Markdown.table(
                                List.of("argument", "meaning"),
                                arguments(command).stream()
                                        .map(argument -> List.of(
                                                Markdown.code(usage(argument)), sentence(argument.description()))));
    }

    private static String manSection(CommandSpec command) {
        return ".SS " + name(command) + "\n"
                + roff(sentence(command.usageMessage().description()))
                + arguments(command).stream()
                        .map(argument -> ".TP\n.B " + roff(usage(argument)) + roff(sentence(argument.description())))
                        .collect(Collectors.joining());
    }

    private static Stream<CommandSpec> commands() {
        PrintWriter nowhere = new PrintWriter(Writer.nullWriter());
        return leaves(new Cli((_, _, _) -> {}, nowhere, nowhere).root());
    }

    private static Stream<CommandSpec> leaves(CommandSpec command) {
        return command.subcommands().isEmpty()
                ? Stream.of(command)
                : command.subcommands().values().stream().flatMap(inner -> leaves(inner.getCommandSpec()));
    }

    private static String name(CommandSpec command) {
        return command.qualifiedName().substring("holdfast ".length());
    }

    private static List<ArgSpec> arguments(CommandSpec command) {
        return Stream.<ArgSpec>concat(
                        command.positionalParameters().stream(),
                        command.options().stream().filter(option -> !COMMON.contains(option.longestName())))
                .filter(argument -> !argument.hidden())
                .toList();
    }

    private static String usage(ArgSpec argument) {
        if (argument instanceof OptionSpec option) {
            return String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : " " + option.paramLabel());
        }
        return argument.arity().min() == 0 ? "[" + argument.paramLabel() + "]" : argument.paramLabel();
    }

    private static String sentence(String[] lines) {
        return String.join(" ", lines);
    }

    private static String roff(String line) {
        return line.replace("\\", "\\e").replace("-", "\\-").replaceFirst("^[.']", "\\\\&$0") + "\n";
    }
}
