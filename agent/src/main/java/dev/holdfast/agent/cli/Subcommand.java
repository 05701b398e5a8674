package dev.holdfast.agent.cli;

import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/** One command: what its command line looks like, and what it does. */
interface Subcommand {
    /** Creates a new description of the command's name and options. */
    CommandSpec spec();

    /** Runs the command. For a user's mistake it throws only {@link picocli.CommandLine.ParameterException}. */
    ExitCode run(ParseResult parsed);
}
