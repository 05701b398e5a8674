package dev.holdfast.agent.cli;

import dev.holdfast.agent.config.ConfigLoader;
import dev.holdfast.agent.config.ConfigSupplier;
import dev.holdfast.agent.config.KeepalivedImporter;
import dev.holdfast.agent.config.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import java.nio.file.Path;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/** The options that select a holdfast.conf or a keepalived.conf. */
final class ConfigFileOptions {
    /** The default configuration file. */
    static final Path DEFAULT = Path.of("/etc/holdfast/holdfast.conf");

    private static final String KEEPALIVED = "--keepalived-conf";
    private static final String CONFIG_ID = "--config-id";

    private ConfigFileOptions() {}

    static ArgGroupSpec options() {
        return ArgGroupSpec.builder()
                .exclusive(true)
                .multiplicity("0..1")
                .addArg(CommonOptions.path("-c", "FILE", "the configuration (" + DEFAULT + ")"))
                .addArg(CommonOptions.path(KEEPALIVED, "FILE", "a keepalived.conf instead"))
                .build();
    }

    static OptionSpec configId() {
        return CommonOptions.option(
                CONFIG_ID, "ID", "the ID that @ID lines of a keepalived.conf must match (default: the host name)");
    }

    /** The value of {@link #configId()}, or its default. */
    static String configId(ParseResult parsed) {
        return orHostName(parsed.matchedOptionValue(CONFIG_ID, ""));
    }

    private static String orHostName(String configId) {
        return configId.isEmpty() ? KeepalivedImporter.defaultConfigId() : configId;
    }

    /** The selected file. */
    static Path file(ParseResult parsed) {
        if (parsed.hasMatchedOption(CONFIG_ID) && !parsed.hasMatchedOption(KEEPALIVED)) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(), CONFIG_ID + " only works with --keepalived-conf");
        }
        return parsed.matchedOptionValue(KEEPALIVED, parsed.matchedOptionValue("-c", DEFAULT));
    }

    /** Whether the command line names a file, of either kind. */
    static boolean isNamed(ParseResult parsed) {
        return parsed.hasMatchedOption(KEEPALIVED) || parsed.hasMatchedOption("-c");
    }

    /** Whether the file is in Holdfast's own format. */
    static boolean isHocon(ParseResult parsed) {
        return !parsed.hasMatchedOption(KEEPALIVED) && !ConfigLoader.isKeepalived(file(parsed));
    }

    /** Returns a supplier that reads the file again on each call. */
    static ConfigSupplier source(ParseResult parsed) {
        Path file = file(parsed);
        // The supplier lives as long as the agent, so it must not hold the parsed command line.
        String configId = parsed.matchedOptionValue(CONFIG_ID, "");
        return parsed.hasMatchedOption(KEEPALIVED)
                ? () -> ConfigLoader.loadKeepalived(file, orHostName(configId))
                : () -> ConfigLoader.load(file);
    }

    /** Reads the file, and does not fail for things that are missing on this host. */
    static LoadedConfig loadForCheck(ParseResult parsed) throws ConfigException {
        Path file = file(parsed);
        return parsed.hasMatchedOption(KEEPALIVED)
                ? ConfigLoader.loadKeepalivedForCheck(file, configId(parsed))
                : ConfigLoader.loadForCheck(file);
    }
}
