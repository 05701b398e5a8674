/** The errors (faults) and warnings that loading a configuration produces, each with its file and line. */
@NullMarked
package dev.holdfast.config.report;

import org.jspecify.annotations.NullMarked;
