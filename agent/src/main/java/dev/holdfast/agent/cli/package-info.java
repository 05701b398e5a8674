/**
 * The {@code holdfast} command line. {@code Cli} parses the arguments and runs one {@code Subcommand}; most
 * subcommands send a request to the running agent over its control socket and print the response.
 */
@NullMarked
package dev.holdfast.agent.cli;

import org.jspecify.annotations.NullMarked;
