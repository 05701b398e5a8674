/**
 * The {@code holdfast} command line. Start reading at {@code Cli}, which parses the arguments and runs one
 * {@code Subcommand}. Most subcommands send a request to the running agent over its control socket and print the
 * response; {@code ReloadCommand} is a short example.
 */
@NullMarked
package dev.holdfast.agent.cli;

import org.jspecify.annotations.NullMarked;
