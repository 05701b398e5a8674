package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.RunDir;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** Factories for the picocli options and arguments that several {@link Subcommand}s share. */
final class CommonOptions {
    private CommonOptions() {}

    static OptionSpec flag(String name, String description) {
        return OptionSpec.builder(name).description(description).build();
    }

    static OptionSpec jsonOption() {
        return flag("--json", "Print JSON instead of text");
    }

    /**
     * Creates a command's first positional argument.
     *
     * @param arity {@code 1} if the argument is required, {@code 0..1} if it is optional
     */
    static PositionalParamSpec argument(String label, String arity, String description) {
        return PositionalParamSpec.builder()
                .paramLabel(label)
                .type(String.class)
                .index("0")
                .arity(arity)
                .description(description)
                .build();
    }

    /** Returns the first positional argument, unless it was omitted or is an empty string. */
    static Optional<String> optionalArgument(ParseResult parsed) {
        String value = parsed.matchedPositionalValue(0, "");
        return value.isEmpty() ? Optional.empty() : Optional.of(value);
    }

    static OptionSpec option(String name, String label, String description) {
        return OptionSpec.builder(name)
                .paramLabel(label)
                .type(String.class)
                .description(description)
                .build();
    }

    static OptionSpec runDirOption() {
        return pathOption("--run-dir", "DIR", "Runtime directory of the agent (default: " + RunDir.DEFAULT + ")");
    }

    static Path runDir(ParseResult parsed) {
        return parsed.matchedOptionValue("--run-dir", RunDir.DEFAULT);
    }

    static OptionSpec pathOption(String name, String label, String description) {
        return OptionSpec.builder(name)
                .paramLabel(label)
                .type(Path.class)
                .converters(CommonOptions::toPath)
                .description(description)
                .build();
    }

    static Path toPath(String text) {
        try {
            return Path.of(text);
        } catch (InvalidPathException e) {
            throw new CommandLine.TypeConversionException("invalid path: " + e.getMessage());
        }
    }
}
