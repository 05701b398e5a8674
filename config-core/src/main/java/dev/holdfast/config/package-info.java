/** Reads HOCON or a keepalived.conf, and returns immutable records or a list of all errors. */
@NullMarked
package dev.holdfast.config;

import org.jspecify.annotations.NullMarked;
