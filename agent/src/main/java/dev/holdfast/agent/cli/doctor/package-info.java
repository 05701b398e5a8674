/**
 * The read-only checks behind {@code holdfast doctor}, which find problems in a host's setup and suggest a
 * command that fixes each. {@code Doctor} is the entry point.
 */
@NullMarked
package dev.holdfast.agent.cli.doctor;

import org.jspecify.annotations.NullMarked;
