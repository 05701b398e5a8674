package dev.holdfast.agent.cli;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.KeepalivedImporter;
import java.nio.file.Path;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code holdfast import}, which converts a keepalived.conf to Holdfast's format and prints it. */
record ImportCommand(Output output) implements Subcommand {
    @Override
    public CommandSpec spec() {
        return CommandHelp.of("import", "Convert a keepalived.conf to Holdfast's format")
                .paragraph("Prints the converted configuration to stdout and any warnings to stderr. To migrate a"
                        + " host in one step, use 'holdfast init' instead.")
                .example(
                        "Save the converted configuration for review",
                        "sudo holdfast import /etc/keepalived/keepalived.conf > holdfast.conf")
                .toSpec()
                .addOption(ConfigFileOptions.configIdOption())
                .addPositional(PositionalParamSpec.builder()
                        .paramLabel("FILE")
                        .type(Path.class)
                        .converters(CommonOptions::toPath)
                        .index("0")
                        .required(true)
                        .description("Path of the keepalived.conf")
                        .build());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException {
        Path file = parsed.matchedPositionalValue(0, Path.of(""));
        KeepalivedImporter.ImportResult imported =
                KeepalivedImporter.importFile(file, ConfigFileOptions.configId(parsed));
        output.printWarnings(imported.warnings());
        output.out().print(imported.hocon());
        return ExitCode.DONE;
    }
}
