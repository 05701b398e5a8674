/**
 * Loads and validates the HOCON configuration. Start at {@link dev.holdfast.config.loader.HoconLoader}, which passes
 * each section of the file to a reader class. Defaults come from {@code reference.conf}.
 *
 * <p>Readers do not throw on invalid input. They record a fault and continue with a default or a placeholder, so that
 * one run reports every error with its file and line.
 */
@NullMarked
package dev.holdfast.config.loader;

import org.jspecify.annotations.NullMarked;
