package dev.holdfast.swarm.plan;

import java.util.Locale;

/** An enum whose constants have one spelling for display, journal, status and metrics. */
public interface LabelledEnum {

    /** {@return the constant's name in Java} */
    String name();

    /** {@return the name in lower case with dashes, e.g. {@code witness-silent}} */
    default String label() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
