/**
 * The read-only checks behind {@code holdfast doctor}, which find problems in a host's setup and suggest a command that
 * fixes each. Start reading at {@code Doctor}, which runs them all.
 */
@NullMarked
package dev.holdfast.agent.cli.doctor;

import org.jspecify.annotations.NullMarked;
