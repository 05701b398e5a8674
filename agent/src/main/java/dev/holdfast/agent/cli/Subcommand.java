package dev.holdfast.agent.cli;

import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.config.report.ConfigException;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * A subcommand of {@code holdfast}, such as {@code status}. {@link Cli} registers and runs the implementations.
 */
interface Subcommand {
    /** Creates a new picocli model of the command's name and options. */
    CommandSpec spec();

    /**
     * Runs the command. For a mistake on the command line it throws {@link picocli.CommandLine.ParameterException}.
     * {@link Cli} turns each exception into a message and an exit code.
     */
    ExitCode run(ParseResult parsed) throws ConfigException, ControlException, InterruptedException;
}
