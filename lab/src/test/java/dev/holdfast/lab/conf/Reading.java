package dev.holdfast.lab.conf;

import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The result of parsing a configuration with one program.
 *
 * @param settings the values by name, such as {@code VI_1: priority}, in the same format for both programs
 * @param refusal the reason why the program rejects the file, or empty if it accepts the file
 */
record Reading(Map<String, String> settings, Optional<String> refusal) {
    static Reading of(Map<String, String> settings) {
        return new Reading(new TreeMap<>(settings), Optional.empty());
    }

    static Reading refused(String why) {
        return new Reading(Map.of(), Optional.of(why));
    }
}
