package dev.holdfast.keepalived;

import dev.holdfast.config.report.Position;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A parsed line of a keepalived.conf, with the block that it opens.
 *
 * @param at the file and line number
 * @param keyword the first word
 * @param arguments the remaining words
 * @param block the statements between the braces; null if the line opens no block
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

    /** Returns the statements of the block; empty if there is no block. */
    List<Statement> inner() {
        return block == null ? List.of() : block;
    }

    /** Returns the arguments without their quotes. */
    List<String> words() {
        return arguments.stream().map(Word::text).toList();
    }

    /** Returns the keyword and the arguments, without quotes and joined by spaces. */
    String text() {
        return arguments.stream().map(word -> " " + word.text()).collect(Collectors.joining("", keyword, ""));
    }

    /**
     * A word of a statement.
     *
     * @param text the word without its quotes
     * @param quoted whether any part of the word was quoted
     */
    record Word(String text, boolean quoted) {}
}
