/**
 * Converts a keepalived.conf to Holdfast's HOCON, without changing anything on the host. The entry points are
 * {@link dev.holdfast.keepalived.ConfigLoader} and {@link dev.holdfast.keepalived.KeepalivedImporter}, and
 * {@code Converter} describes the stages of a conversion.
 */
@NullMarked
package dev.holdfast.keepalived;

import org.jspecify.annotations.NullMarked;
