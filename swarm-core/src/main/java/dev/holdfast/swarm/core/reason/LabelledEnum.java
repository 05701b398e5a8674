package dev.holdfast.swarm.core.reason;

import java.util.EnumSet;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** An enum whose constants have one spelling for display, journal, status and metrics. */
public interface LabelledEnum {

    /** {@return the constant's name in Java} */
    String name();

    /** {@return the name in lower case with dashes, e.g. {@code witness-silent}} */
    default String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** {@return the constant with that label, or null if there is none} */
    static <E extends Enum<E> & LabelledEnum> @Nullable E parse(Class<E> type, String label) {
        return EnumSet.allOf(type).stream()
                .filter(one -> one.label().equals(label))
                .findFirst()
                .orElse(null);
    }
}
