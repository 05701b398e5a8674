package dev.holdfast.config.loader;

import dev.holdfast.config.report.ConfigException;
import dev.holdfast.config.report.ConfigFault;
import dev.holdfast.config.report.ConfigFault.FaultReason;
import dev.holdfast.config.report.ConfigWarning;
import dev.holdfast.config.report.ConfigWarning.WarningReason;
import dev.holdfast.config.report.Position;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Collects the errors (faults) and warnings while one configuration is loaded, so that the user sees all of them
 * at once. The readers report problems by key, and this class adds the file and line of that key.
 */
final class ConfigReport {
    private static final int MAX_VALUE_LENGTH = 80;

    private final String file;
    private final Map<String, Position> positionsByKey = new HashMap<>();
    private final List<ConfigFault> faults = new ArrayList<>();
    private final List<ConfigWarning> warnings = new ArrayList<>();

    ConfigReport(String file) {
        this.file = file;
    }

    /** Returns the name of the main file as the user gave it. */
    String file() {
        return file;
    }

    /** Records where a key was written, for later faults and warnings about it. */
    void recordPosition(String key, Position position) {
        positionsByKey.put(key, position);
    }

    KeyPositions positions() {
        return new KeyPositions(file, positionsByKey, UnaryOperator.identity());
    }

    /**
     * Reports an error.
     *
     * @param key the full key, such as {@code holdfast.http.listen}
     * @param value the invalid value as it should be displayed
     * @param accepted describes what would be valid instead
     */
    void addFault(FaultReason reason, String key, String value, String accepted) {
        String shown = sanitize(value);
        addFault(reason, key, shown.isEmpty() ? Optional.empty() : Optional.of(shown), accepted);
    }

    /** Reports an error without showing a value. */
    void addFault(FaultReason reason, String key, String accepted) {
        addFault(reason, key, Optional.empty(), accepted);
    }

    private void addFault(FaultReason reason, String key, Optional<String> value, String accepted) {
        Position position = KeyPositions.find(file, positionsByKey, key);
        faults.add(new ConfigFault(reason, position, Optional.of(key), value, accepted));
    }

    void addWarning(WarningReason reason, String key, String text) {
        warnings.add(ConfigWarning.of(reason, KeyPositions.find(file, positionsByKey, key), key, text));
    }

    /** Returns the warnings in file order. */
    List<ConfigWarning> warnings() {
        return warnings.stream()
                .sorted(Comparator.comparing(ConfigWarning::position))
                .toList();
    }

    /** Throws an exception with all faults in file order, if any were reported. */
    void throwIfFaulty() throws ConfigException {
        if (!faults.isEmpty()) {
            throw new ConfigException(
                    faults.stream()
                            .sorted(Comparator.comparing(ConfigFault::position))
                            .toList(),
                    warnings());
        }
    }

    /** Shortens a value and replaces its control characters. */
    private static String sanitize(String value) {
        String printable = value.replaceAll("\\p{Cc}", "?");
        return printable.length() <= MAX_VALUE_LENGTH ? printable : printable.substring(0, MAX_VALUE_LENGTH) + "...";
    }
}
