package dev.holdfast.agent.cli;

import dev.holdfast.agent.cli.init.ConfigDraft;
import dev.holdfast.agent.runtime.ConfigSupplier;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.keepalived.KeepalivedImporter;
import dev.holdfast.swarm.docker.OwnContainer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Optional;
import picocli.CommandLine.Model.ArgGroupSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Defines and evaluates the options that select the configuration: {@code -c} for Holdfast's own HOCON format,
 * or {@code --keepalived-conf} and {@code --config-id} for a keepalived.conf.
 */
final class ConfigFileOptions {
    /** How the help describes the default for commands that ask the running agent which file it uses. */
    static final String RUNNING_AGENTS_FILE = "the running agent's file, or else " + DefaultPaths.CONFIG_FILE;

    private static final String KEEPALIVED = "--keepalived-conf";
    private static final String CONFIG_ID = "--config-id";

    private ConfigFileOptions() {}

    /**
     * Creates the mutually exclusive options that name a file.
     *
     * @param defaultFile the default, as the help describes it
     */
    static ArgGroupSpec options(String defaultFile) {
        return ArgGroupSpec.builder()
                .exclusive(true)
                .multiplicity("0..1")
                .addArg(CommonOptions.pathOption("-c", "FILE", "Configuration (default: " + defaultFile + ")"))
                .addArg(CommonOptions.pathOption(
                        KEEPALIVED, "FILE", "Read a keepalived.conf instead of a Holdfast configuration file"))
                .build();
    }

    static OptionSpec configIdOption() {
        return CommonOptions.option(
                CONFIG_ID,
                "ID",
                "ID that selects the conditional '@ID' lines of a keepalived.conf (default: the host name)");
    }

    /** Returns the value of {@code --config-id}, which defaults to the host name. */
    static String configId(ParseResult parsed) {
        return findConfigId(parsed).orElseGet(KeepalivedImporter::defaultConfigId);
    }

    private static Optional<String> findConfigId(ParseResult parsed) {
        String id = parsed.matchedOptionValue(CONFIG_ID, "");
        return id.isEmpty() ? Optional.empty() : Optional.of(id);
    }

    /** Returns the file given on the command line, or the default file. */
    static Path file(ParseResult parsed) {
        if (parsed.hasMatchedOption(CONFIG_ID) && !parsed.hasMatchedOption(KEEPALIVED)) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(), CONFIG_ID + " only works with --keepalived-conf");
        }
        if (usesEnvironment(parsed)) {
            return stateDir(parsed).resolve("environment.conf");
        }
        return parsed.matchedOptionValue(KEEPALIVED, parsed.matchedOptionValue("-c", DefaultPaths.CONFIG_FILE));
    }

    static Path stateDir(ParseResult parsed) {
        return parsed.matchedOptionValue("--state-dir", DefaultPaths.STATE_DIR);
    }

    /**
     * Returns whether the agent is configured by environment variables, because it runs in a container that has no
     * configuration file. {@link EnvironmentSetup} then generates one.
     */
    static boolean usesEnvironment(ParseResult parsed) {
        try {
            return OwnContainer.exists()
                    && !isFileSpecified(parsed)
                    && !ConfigDraft.hasSettings(DefaultPaths.CONFIG_FILE);
        } catch (IOException | UncheckedIOException e) {
            // The file is unreadable. Loading it later reports the error.
            return false;
        }
    }

    /** Returns whether the command line specifies a file in either format. */
    static boolean isFileSpecified(ParseResult parsed) {
        return parsed.hasMatchedOption(KEEPALIVED) || parsed.hasMatchedOption("-c");
    }

    /** Returns whether the selected file is in Holdfast's own format. */
    static boolean isHocon(ParseResult parsed) {
        return !parsed.hasMatchedOption(KEEPALIVED) && !ConfigLoader.isKeepalived(file(parsed));
    }

    /** Returns a supplier that reads the file again on each call. */
    static ConfigSupplier configSupplier(ParseResult parsed) {
        Path file = file(parsed);
        // The supplier lives as long as the agent, so it must not hold the parsed command line.
        Optional<String> configId = findConfigId(parsed);
        return parsed.hasMatchedOption(KEEPALIVED)
                ? () -> ConfigLoader.loadKeepalived(file, configId.orElseGet(KeepalivedImporter::defaultConfigId))
                : () -> ConfigLoader.load(file);
    }

    /** Loads the selected file leniently: resources that are missing on this host cause warnings, not errors. */
    static LoadedConfig loadForCheck(ParseResult parsed) throws ConfigException {
        Path file = file(parsed);
        return parsed.hasMatchedOption(KEEPALIVED)
                ? ConfigLoader.loadKeepalivedForCheck(file, configId(parsed))
                : ConfigLoader.loadForCheck(file);
    }
}
