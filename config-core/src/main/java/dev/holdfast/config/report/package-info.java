/**
 * Faults and warnings about a configuration, and their positions in the file.
 */
@NullMarked
package dev.holdfast.config.report;

import org.jspecify.annotations.NullMarked;
