package dev.holdfast.agent.cli;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast completion bash}, which prints a script that gets its suggestions from {@link Completion}. */
record CompletionCommand(Output output) implements Subcommand {

    private static final String SCRIPT = """
            # Completion for holdfast. If it has no suggestions, the shell completes file names.
            _holdfast() {
              COMPREPLY=($("${COMP_WORDS[0]}" %s "${COMP_WORDS[@]:1:$COMP_CWORD}" 2>/dev/null))
            }
            complete -o default -F _holdfast holdfast
            """.formatted(Completion.COMMAND);

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("bash", "Generate the completion script for bash")
                .paragraph("The script completes commands, options, hosts, services, settings and their values. It also"
                        + " works in zsh after you run 'bashcompinit'.")
                .example("Enable completion in the current shell", "source <(holdfast completion bash)")
                .toSpec();
    }

    @Override
    public ExitCode run(ParseResult parsed) {
        output.out().print(SCRIPT);
        return ExitCode.DONE;
    }
}
