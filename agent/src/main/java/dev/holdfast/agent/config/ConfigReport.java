package dev.holdfast.agent.config;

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
import java.util.function.UnaryOperator;

/** Collects the errors and warnings of one file, so that the user sees all of them at once. */
final class ConfigReport {
    private static final int MAX_VALUE_LENGTH = 80;

    private final String file;
    private final Map<String, Position> places = new HashMap<>();
    private final List<ConfigFault> faults = new ArrayList<>();
    private final List<ConfigWarning> warnings = new ArrayList<>();

    ConfigReport(String file) {
        this.file = file;
    }

    /** The file's name as the user gave it. */
    String file() {
        return file;
    }

    /** Remembers where a key was written. */
    void recordPosition(String key, Position position) {
        places.put(key, position);
    }

    KeyPositions positions() {
        return new KeyPositions(file, places, UnaryOperator.identity());
    }

    void fault(FaultReason reason, String key, String value, String accepted) {
        faults.add(new ConfigFault(reason, KeyPositions.of(file, places, key), key, sanitize(value), accepted));
    }

    void warn(WarningReason reason, String key, String text) {
        warnings.add(new ConfigWarning(reason, KeyPositions.of(file, places, key), key, text));
    }

    List<ConfigWarning> warnings() {
        return warnings.stream()
                .sorted(Comparator.comparing(ConfigWarning::position))
                .toList();
    }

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
        String plain = value.replaceAll("\\p{Cc}", "?");
        return plain.length() <= MAX_VALUE_LENGTH ? plain : plain.substring(0, MAX_VALUE_LENGTH) + "...";
    }
}
