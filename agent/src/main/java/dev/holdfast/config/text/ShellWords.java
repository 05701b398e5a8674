package dev.holdfast.config.text;

import java.util.ArrayList;
import java.util.List;

/** Splits a configured command line into words by the quoting rules of a POSIX shell, without any expansion. */
public final class ShellWords {
    private static final char UNQUOTED = 0;

    private ShellWords() {}

    /**
     * Splits the text at unquoted whitespace. Single quotes preserve every character. In double quotes a backslash
     * escapes only {@code "} and {@code \}; outside quotes it escapes any character.
     *
     * @throws IllegalArgumentException if a quote is not closed or the text ends with a backslash; the message does
     *     not include the text
     */
    public static List<String> split(String text) {
        List<String> words = new ArrayList<>();
        StringBuilder word = new StringBuilder();
        boolean inWord = false;
        char openQuote = UNQUOTED;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (isEscape(text, i, openQuote)) {
                if (++i == text.length()) {
                    throw new IllegalArgumentException("nothing follows the last backslash");
                }
                word.append(text.charAt(i));
                inWord = true;
            } else if (openQuote != UNQUOTED) {
                if (c == openQuote) {
                    openQuote = UNQUOTED;
                } else {
                    word.append(c);
                }
            } else if (c == '"' || c == '\'') {
                openQuote = c;
                inWord = true;
            } else if (Character.isWhitespace(c)) {
                if (inWord) {
                    words.add(word.toString());
                    word.setLength(0);
                    inWord = false;
                }
            } else {
                word.append(c);
                inWord = true;
            }
        }
        if (openQuote != UNQUOTED) {
            throw new IllegalArgumentException("a quote is not closed");
        }
        if (inWord) {
            words.add(word.toString());
        }
        return words;
    }

    /** Returns whether the character at {@code index} is a backslash that escapes the next character. */
    private static boolean isEscape(String text, int index, char openQuote) {
        if (text.charAt(index) != '\\') {
            return false;
        }
        boolean precedesQuoteOrBackslash = text.startsWith("\"", index + 1) || text.startsWith("\\", index + 1);
        return openQuote == UNQUOTED || (openQuote == '"' && precedesQuoteOrBackslash);
    }
}
