package dev.holdfast.keepalived;

import dev.holdfast.config.report.Position;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A line of keepalived.conf, with the block that follows it.
 *
 * @param at where it begins
 * @param keyword its first word
 * @param arguments the other words
 * @param block the statements between its braces; null without braces
 */
record Statement(
        Position at,
        String keyword,
        List<Word> arguments,
        @Nullable List<Statement> block) {
    Statement {
        arguments = List.copyOf(arguments);
        block = block == null ? null : List.copyOf(block);
    }

    /** The statements between its braces; empty without braces. */
    List<Statement> inner() {
        return block == null ? List.of() : block;
    }

    /** The arguments, without quotes. */
    List<String> words() {
        return arguments.stream().map(Word::text).toList();
    }

    /** The words of the line, without quotes. */
    String text() {
        return arguments.stream().map(word -> " " + word.text()).collect(Collectors.joining("", keyword, ""));
    }

    /**
     * One word.
     *
     * @param text without the quotes
     * @param quoted whether any of it was quoted
     */
    record Word(String text, boolean quoted) {}
}
