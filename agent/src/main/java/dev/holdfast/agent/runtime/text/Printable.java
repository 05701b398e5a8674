package dev.holdfast.agent.runtime.text;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.regex.Pattern;

/**
 * Sanitizes untrusted text from other agents, Docker, containers or scripts before it is displayed. Control and
 * formatting characters, which could move the cursor, hide text or reverse its direction, become question marks.
 */
public final class Printable {

    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\\n\\t]]");
    private static final int MAX_CHARACTERS = 1_000;

    private Printable() {}

    /** Sanitizes text, but keeps its line breaks and tabs. */
    public static String lines(String text) {
        return isPrintableAscii(text) ? text : UNPRINTABLE.matcher(text).replaceAll("?");
    }

    /** A fast path that avoids the regular expression, because every string in a peer message is sanitized. */
    private static boolean isPrintableAscii(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
                return false;
            }
        }
        return true;
    }

    /** Sanitizes text including its line breaks and tabs, so that it cannot forge a line of output. */
    public static String line(String text) {
        return lines(text).replace('\n', '?').replace('\t', '?');
    }

    /** Shortens text to at most {@code maxLength} characters, of which the last three are dots. Does not sanitize. */
    public static String truncate(String text, int maxLength) {
        return text.length() <= maxLength ? text : text.substring(0, maxLength - 3) + "...";
    }

    /** Sanitizes text like {@link #line}, and truncates it after {@value #MAX_CHARACTERS} characters. */
    public static String shortLine(String text) {
        return line(text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS) + "...");
    }

    /** Returns an unbuffered writer that sanitizes all output with {@link #lines}. */
    public static PrintWriter writer(PrintWriter delegate) {
        return new PrintWriter(new Writer() {
            @Override
            public void write(char[] text, int offset, int length) {
                delegate.write(lines(new String(text, offset, length)));
            }

            @Override
            public void flush() {
                delegate.flush();
            }

            @Override
            public void close() {
                delegate.close();
            }
        });
    }
}
