package dev.holdfast.swarm.core.finding;

import java.util.List;

/**
 * Something that is wrong now.
 *
 * @param subject the name of the address, instance, host, service or file that it is about
 * @param text what is wrong, as a sentence; for people only
 * @param remedy what to do, line by line; empty if it ends by itself
 */
public record Finding(Code code, String subject, String text, List<String> remedy) {}
