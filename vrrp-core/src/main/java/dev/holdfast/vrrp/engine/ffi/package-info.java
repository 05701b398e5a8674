/**
 * Bindings for the system calls that the JDK lacks, using {@code java.lang.foreign}. No other package links native
 * code.
 */
@NullMarked
package dev.holdfast.vrrp.engine.ffi;

import org.jspecify.annotations.NullMarked;
