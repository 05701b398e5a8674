package dev.holdfast.keepalived;

import dev.holdfast.config.report.Position;

/**
 * The line of a keepalived.conf that a HOCON value comes from.
 *
 * @param position the file and line number
 * @param label the keyword with its enclosing blocks, such as {@code vrrp_instance VI_1: priority}
 */
record Source(Position position, String label) {}
