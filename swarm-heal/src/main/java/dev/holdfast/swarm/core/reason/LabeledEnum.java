package dev.holdfast.swarm.core.reason;

import java.util.EnumSet;
import java.util.Locale;
import java.util.Optional;

/**
 * An enum whose constants have a kebab-case label, used in logs, the journal, the status and metrics. Users see
 * the labels, so a rename changes the public interface.
 */
public interface LabeledEnum {

    /** Implemented by {@link Enum#name()}. */
    String name();

    /** Returns the name in lower case with dashes, for example {@code witness-unreachable}. */
    default String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the constant with the given label, if there is one. */
    static <E extends Enum<E> & LabeledEnum> Optional<E> parse(Class<E> type, String label) {
        return EnumSet.allOf(type).stream()
                .filter(constant -> constant.label().equals(label))
                .findFirst();
    }
}
