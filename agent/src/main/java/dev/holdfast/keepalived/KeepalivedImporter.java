package dev.holdfast.keepalived;

import dev.holdfast.config.loader.ConfigFileReader;
import dev.holdfast.config.loader.ConfigHostChecks;
import dev.holdfast.config.loader.ConfigHostChecks.Host;
import dev.holdfast.config.loader.HoconLoader;
import dev.holdfast.config.loader.KeyPositions;
import dev.holdfast.config.loader.LoadedConfig;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import dev.holdfast.config.script.ScriptPermissionCheck;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The entry point for reading a keepalived.conf. It converts the file into Holdfast's HOCON, validates the
 * result with {@link HoconLoader}, and maps all errors and warnings back to the lines and keywords of the
 * original.
 */
public final class KeepalivedImporter {

    private KeepalivedImporter() {}

    /**
     * The result of an import.
     *
     * @param hocon a complete Holdfast configuration; it contains the passwords of the original
     * @param warnings the settings that were dropped or changed, each with its line in the original
     */
    public record ImportResult(String hocon, List<ConfigWarning> warnings) {
        public ImportResult {
            warnings = List.copyOf(warnings);
        }

        /** Omits the text, because it contains passwords. */
        @Override
        public String toString() {
            return "ImportResult[" + warnings.size() + " warnings]";
        }
    }

    /**
     * Converts a keepalived.conf and checks that the result loads.
     *
     * @param configId the host name that selects keepalived's conditional {@code @name} lines
     * @throws ConfigException with all errors, at their lines of the keepalived.conf
     */
    public static ImportResult importFile(Path file, String configId) throws ConfigException {
        Set<ConfigWarning> warnings = new LinkedHashSet<>();
        // The result may be for another host, so keep the scripts that this host cannot run.
        ImportResult imported = validateWithScripts(convert(file, configId, (program, user) -> {
            ScriptPermissionCheck.whyCannotRun(program, user)
                    .ifPresent(reason -> warnings.add(keptScriptWarning(file, reason)));
            return Optional.empty();
        }));
        warnings.addAll(imported.warnings());
        return new ImportResult(imported.hocon(), List.copyOf(warnings));
    }

    private static ConfigWarning keptScriptWarning(Path file, String reason) {
        return ConfigWarning.of(
                WarningReason.KEEPALIVED_QUIRK,
                Position.of(file.toString()),
                "vrrp_script",
                reason.replaceAll("\\p{Cc}", "?")
                        + ". keepalived ignores this check here, but the converted file keeps it."
                        + " If it fails on all hosts, no host will own the VIPs of the instances that track it"
                        + " without a weight");
    }

    /** Like {@link #importFile}, but drops the scripts that this host cannot run, as keepalived does. */
    public static ImportResult importForThisHost(Path file) throws ConfigException {
        return validateWithScripts(convert(file, defaultConfigId()));
    }

    /** Converts a file and its includes for this host. Like keepalived, ignores scripts that the host cannot run. */
    static ConversionResult convert(Path file, String configId) throws ConfigException {
        return convert(file, configId, ScriptPermissionCheck::whyCannotRun);
    }

    static ConversionResult convert(
            Path file, String configId, BiFunction<String, Optional<String>, Optional<String>> cannotRun)
            throws ConfigException {
        return convert(file, ConfigFileReader.read(file), configId, cannotRun);
    }

    private static ConversionResult convert(
            Path file, String text, String configId, BiFunction<String, Optional<String>, Optional<String>> cannotRun) {
        Optional<String> scriptUser = Host.ofThisHost().hasUser(ImportContext.DEFAULT_SCRIPT_USER)
                ? Optional.of(ImportContext.DEFAULT_SCRIPT_USER)
                : Optional.empty();
        return ConversionResult.of(
                file.toString(),
                text,
                new ImportContext(
                        Optional.of(ConfigFileReader::read), configId, scriptUser, cannotRun, System.getenv()));
    }

    /** Converts the text of a file for this host. */
    static ConversionResult convertText(Path file, String text) {
        return convert(file, text, defaultConfigId(), ScriptPermissionCheck::whyCannotRun);
    }

    /** Returns keepalived's default configuration ID: the host name up to the first dot. */
    public static String defaultConfigId() {
        return HoconLoader.kernelHostName().replaceFirst("\\..*", "");
    }

    /** Validates a conversion, and adds warnings about local scripts that are unsafe or would interfere with Holdfast. */
    private static ImportResult validateWithScripts(ConversionResult conversion) throws ConfigException {
        LoadedConfig loaded = loadForAnyHost(conversion);
        if (loaded.config().vrrp().instances().isEmpty()) {
            ConfigFault fault = new ConfigFault(
                    FaultReason.NOT_FOUND,
                    Position.of(conversion.file()),
                    Optional.of("vrrp_instance"),
                    /* value= */ Optional.empty(),
                    "there is nothing to import");
            throw new ConfigException(List.of(fault), conversion.warnings());
        }
        Stream<ConfigWarning> scriptWarnings = ConfigHostChecks.run(loaded, Host.ofThisHost()).stream()
                .filter(warning -> warning.isError()
                        || warning.reason() == WarningReason.SCRIPT_NOT_RUN
                        || warning.reason() == WarningReason.SCRIPT_WRITABLE_BY_OTHERS);
        return new ImportResult(
                conversion.hocon(),
                Stream.concat(loaded.warnings().stream(), scriptWarnings).toList());
    }

    static LoadedConfig loadForAnyHost(ConversionResult conversion) throws ConfigException {
        return load(conversion, new HoconLoader(Map.of(), () -> "localhost").forCheck());
    }

    /** Loads a converted keepalived.conf, and maps all faults, warnings and positions back to the original file. */
    static LoadedConfig load(ConversionResult conversion, HoconLoader loader) throws ConfigException {
        boolean syntaxError = conversion.faults().stream().anyMatch(fault -> fault.reason() == FaultReason.SYNTAX);
        if (syntaxError) {
            // After a syntax error the other errors are misleading.
            throw new ConfigException(conversion.faults().stream()
                    .filter(fault -> fault.reason() == FaultReason.SYNTAX)
                    .toList());
        }
        LoadedConfig loaded;
        try {
            loaded = loader.load(conversion.file(), conversion.hocon());
        } catch (ConfigException e) {
            throw new ConfigException(
                    sortDistinct(mergeFaults(conversion, e.faults())), mergeWarnings(conversion, e.warnings()));
        }
        if (!conversion.faults().isEmpty()) {
            throw new ConfigException(sortDistinct(conversion.faults()), mergeWarnings(conversion, loaded.warnings()));
        }
        Map<String, Position> positions = new HashMap<>();
        loaded.positions().byKey().keySet().forEach(key -> positions.put(key, conversion.position(key)));
        return new LoadedConfig(
                loaded.config(),
                mergeWarnings(conversion, loaded.warnings()),
                new KeyPositions(conversion.file(), positions, conversion::label));
    }

    private static List<ConfigWarning> mergeWarnings(ConversionResult conversion, List<ConfigWarning> loaderWarnings) {
        List<ConfigWarning> warnings = new ArrayList<>(conversion.warnings());
        for (ConfigWarning warning : loaderWarnings) {
            warnings.add(new ConfigWarning(
                    warning.reason(),
                    findPosition(conversion, warning.key()),
                    warning.key().map(conversion::label),
                    warning.text()));
        }
        // Warnings that can affect a VIP come first, and those about unsupported features last.
        warnings.sort(
                Comparator.comparing((ConfigWarning warning) -> warning.reason() == WarningReason.UNSUPPORTED_KEYWORD)
                        .thenComparing(warning -> warning.reason() != WarningReason.KEEPALIVED_QUIRK)
                        .thenComparing(ConfigWarning::position));
        return warnings;
    }

    private static List<ConfigFault> mergeFaults(ConversionResult conversion, List<ConfigFault> loaderFaults) {
        List<ConfigFault> faults = new ArrayList<>(conversion.faults());
        Set<Optional<String>> reportedKeys =
                conversion.faults().stream().map(ConfigFault::key).collect(Collectors.toSet());
        for (ConfigFault fault : loaderFaults) {
            Optional<String> label = fault.key().map(conversion::label);
            // The loader also reports a value that failed to convert. Report it only once.
            if (!reportedKeys.contains(label)) {
                faults.add(new ConfigFault(
                        fault.reason(), findPosition(conversion, fault.key()), label, fault.value(), fault.accepted()));
            }
        }
        return faults;
    }

    /** Returns the position in the keepalived.conf from which a HOCON key was converted. */
    private static Position findPosition(ConversionResult conversion, Optional<String> key) {
        return key.map(conversion::position).orElseGet(() -> Position.of(conversion.file()));
    }

    private static List<ConfigFault> sortDistinct(List<ConfigFault> faults) {
        // A line of global_defs is validated once for each instance, which produces duplicates.
        return faults.stream()
                .distinct()
                .sorted(Comparator.comparing(ConfigFault::position))
                .toList();
    }
}
