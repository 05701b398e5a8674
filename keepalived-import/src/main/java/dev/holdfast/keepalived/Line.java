package dev.holdfast.keepalived;

import dev.holdfast.config.report.Position;

/**
 * One line of a keepalived.conf or of what it includes.
 *
 * @param at where it stands
 * @param text without comment, condition and variables; no blanks around it
 */
record Line(Position at, String text) {}
