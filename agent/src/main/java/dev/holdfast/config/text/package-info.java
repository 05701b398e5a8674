/** Parsers for two kinds of configuration value: durations and command lines. */
@NullMarked
package dev.holdfast.config.text;

import org.jspecify.annotations.NullMarked;
