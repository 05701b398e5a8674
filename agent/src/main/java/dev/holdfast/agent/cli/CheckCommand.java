package dev.holdfast.agent.cli;

import dev.holdfast.agent.api.control.ControlClient;
import dev.holdfast.agent.findings.Definition.Trait;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.runtime.ControlException;
import dev.holdfast.agent.runtime.DefaultPaths;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.keepalived.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.PositionalParamSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;

/**
 * Implements {@code holdfast check}, which validates a configuration file without applying it. Interfaces,
 * scripts and keys that are missing on this host are only warnings, so a file can be checked on another machine.
 *
 * <p>Install scripts use {@code --strict}, which answers a different question: would the agent start here? An
 * unreadable key file then fails the check. An error in a script does not, because the agent starts in spite of it.
 */
record CheckCommand(Output output) implements Subcommand {
    private static final String STRICT = "--strict";

    /** The result for {@code --json}. The file is valid if the command exits with status 0. */
    private record Result(String file, boolean valid, List<String> errors, List<String> warnings) {
        static Result of(
                Path file, ExitCode code, List<String> faults, List<ConfigWarning> warnings, List<Finding> risks) {
            Stream<String> errors =
                    warnings.stream().filter(ConfigWarning::isError).map(ConfigWarning::message);
            Stream<String> others =
                    warnings.stream().filter(warning -> !warning.isError()).map(ConfigWarning::message);
            return new Result(
                    file.toString(),
                    code == ExitCode.DONE,
                    Stream.concat(faults.stream(), errors).toList(),
                    Stream.concat(others, risks.stream().map(Finding::text)).toList());
        }
    }

    @Override
    public CommandSpec spec() {
        return CommandHelp.of("check", "Validate a configuration file")
                .paragraph("Reports errors and warnings without applying the file. Interfaces, scripts and keys that"
                        + " are missing on this host only cause warnings, so you can validate a file on another"
                        + " machine.")
                .example("Validate the configuration before a reload", "sudo holdfast check")
                .example(
                        "Find out whether Holdfast supports a keepalived.conf",
                        "sudo holdfast check /etc/keepalived/keepalived.conf")
                .toSpec()
                .addPositional(PositionalParamSpec.builder()
                        .paramLabel("FILE")
                        .type(Path.class)
                        .converters(CommonOptions::toPath)
                        .index("0")
                        .arity("0..1")
                        .description("File to validate, as with -c; a keepalived.conf is detected automatically")
                        .build())
                .addArgGroup(ConfigFileOptions.options(DefaultPaths.CONFIG_FILE.toString()))
                .addOption(ConfigFileOptions.configIdOption())
                .addOption(CommonOptions.flag(
                        STRICT,
                        "Check whether the agent would start on this host: fail if a key file is unreadable, but"
                                + " not for script errors or missing systemd credentials"))
                .addOption(CommonOptions.jsonOption())
                .addOption(CommonOptions.runDirOption());
    }

    @Override
    public ExitCode run(ParseResult parsed) throws ConfigException {
        Path file = parsed.matchedPositionalValue(0, ConfigFileOptions.file(parsed));
        if (parsed.hasMatchedPositional(0) && ConfigFileOptions.isFileSpecified(parsed)) {
            throw new ParameterException(
                    parsed.commandSpec().commandLine(),
                    "specify the file either as an argument or with an option, not both");
        }
        boolean json = parsed.hasMatchedOption("--json");
        LoadedConfig loaded;
        try {
            loaded = parsed.hasMatchedPositional(0)
                    ? ConfigLoader.loadForCheck(file)
                    : ConfigFileOptions.loadForCheck(parsed);
        } catch (ConfigException e) {
            if (!json) {
                throw e;
            }
            output.printJson(Result.of(file, ExitCode.CONFIGURATION, e.messages(), e.warnings(), List.of()));
            return ExitCode.CONFIGURATION;
        }
        boolean strict = parsed.hasMatchedOption(STRICT);
        List<ConfigWarning> warnings = loaded.warningsOnThisHost().stream()
                .filter(warning -> !(strict && isMissingCredential(warning)))
                .toList();
        boolean lacksKey = strict && warnings.stream().anyMatch(CheckCommand::isMissingKey);
        int scriptErrors =
                (int) warnings.stream().filter(ConfigWarning::isError).count();
        ExitCode code = lacksKey || (scriptErrors > 0 && !strict) ? ExitCode.CONFIGURATION : ExitCode.DONE;
        List<Finding> risks =
                lacksKey || scriptErrors > 0 ? List.of() : findRedundancyRisks(CommonOptions.runDir(parsed), file);
        if (json) {
            output.printJson(Result.of(file, code, List.of(), warnings, risks));
            return code;
        }

        output.printWarnings(warnings);
        if (lacksKey) {
            output.err().println(file + ": the agent would not start, because a key file cannot be read");
        } else if (scriptErrors > 0) {
            output.err().println(file + ": " + pluralize(scriptErrors, "error") + " in its scripts");
        } else {
            risks.forEach(risk -> output.err().println("warning: " + risk.text()));
            printSummary(file, loaded, warnings, risks);
        }
        return code;
    }

    private void printSummary(Path file, LoadedConfig loaded, List<ConfigWarning> warnings, List<Finding> risks) {
        boolean skipsScript =
                warnings.stream().anyMatch(warning -> warning.reason() == ConfigWarning.WarningReason.SCRIPT_NOT_RUN);
        int instances = loaded.config().vrrp().instances().size();
        output.out()
                .println(file + (skipsScript ? ": valid, but a script will not be run; " : ": valid, ")
                        + pluralize(instances, "instance") + ", "
                        + pluralize(warnings.size() + risks.size(), "warning"));
    }

    /** Only the agent can read the credentials that systemd passes to it, so their absence here proves nothing. */
    private static boolean isMissingCredential(ConfigWarning warning) {
        return isMissingKey(warning) && warning.hasKeySuffix(".credential");
    }

    private static boolean isMissingKey(ConfigWarning warning) {
        return warning.reason() == ConfigWarning.WarningReason.KEY_MISSING;
    }

    /**
     * Returns the running cluster's single points of failure, which the file alone does not reveal. The list is empty
     * unless an agent is running with this file.
     */
    private static List<Finding> findRedundancyRisks(Path runDir, Path file) {
        try {
            ClusterReport cluster = new ControlClient(runDir).send("status-all", ClusterReport.class);
            Optional<Path> runningFile = cluster.configFile().map(Path::of);
            if (runningFile.isEmpty() || !Files.isSameFile(file, runningFile.get())) {
                return List.of();
            }
            return cluster.findings()
                    .filter(finding -> finding.is(Trait.THREATENS_REDUNDANCY))
                    .toList();
        } catch (ControlException | IOException e) {
            return List.of();
        }
    }

    private static String pluralize(int number, String noun) {
        return number + " " + noun + (number == 1 ? "" : "s");
    }
}
