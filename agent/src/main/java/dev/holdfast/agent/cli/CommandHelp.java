package dev.holdfast.agent.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Collects the help text of a command, and creates a picocli command that prints it in the style of {@code docker
 * --help}. The man page and the command reference are generated from the same text.
 *
 * <p>Put commands and literal values in single quotes, which the generated pages render as code. picocli treats all
 * text as a format string, so a percent sign must be doubled.
 */
final class CommandHelp {
    private final String name;
    private final List<String> description = new ArrayList<>();
    private final List<String> examples = new ArrayList<>();

    private CommandHelp(String name, String summary) {
        this.name = name;
        description.add(summary);
    }

    /**
     * Starts the help of a command.
     *
     * @param summary an imperative phrase without a period, which also appears in the list of commands
     */
    static CommandHelp of(String name, String summary) {
        return new CommandHelp(name, summary);
    }

    /** Adds a paragraph below the summary. */
    CommandHelp paragraph(String text) {
        description.add("");
        description.add(text);
        return this;
    }

    /** Adds a shell command line to the examples, below a comment that states its purpose. */
    CommandHelp example(String purpose, String commandLine) {
        if (!examples.isEmpty()) {
            examples.add("");
        }
        examples.add("  # " + purpose);
        examples.add("  " + commandLine);
        return this;
    }

    /** Creates a command that has this help and a {@code --help} option. The examples become picocli's footer. */
    CommandSpec toSpec() {
        CommandSpec spec = CommandSpec.create()
                .name(name)
                .addOption(OptionSpec.builder("-h", "--help")
                        .usageHelp(true)
                        .description("Show this help")
                        .build());
        spec.usageMessage()
                .abbreviateSynopsis(true)
                .descriptionHeading("%n")
                .description(description.toArray(String[]::new))
                .parameterListHeading("%nArguments:%n")
                .optionListHeading("%nOptions:%n")
                .commandListHeading("%nCommands:%n")
                .footerHeading(examples.isEmpty() ? "" : "%nExamples:%n")
                .footer(examples.toArray(String[]::new));
        return spec;
    }
}
