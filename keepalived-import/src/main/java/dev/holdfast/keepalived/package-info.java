/**
 * Converts keepalived.conf to HOCON. It changes nothing on the host, and reads only included files.
 */
@NullMarked
package dev.holdfast.keepalived;

import org.jspecify.annotations.NullMarked;
