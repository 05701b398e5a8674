package dev.holdfast.agent.text;

import java.io.PrintWriter;
import java.io.Writer;
import java.util.regex.Pattern;

/**
 * The filter for text that other agents, Docker, containers or scripts may have written. A character that moves the cursor, hides text or
 * turns it round becomes a question mark.
 */
public final class Printable {

    private static final Pattern UNPRINTABLE = Pattern.compile("[\\p{Cc}\\p{Cf}\\p{Zl}\\p{Zp}&&[^\\n\\t]]");
    private static final int MAX_CHARACTERS = 1_000;

    private Printable() {}

    /** {@return the text with its lines and tabs} */
    public static String lines(String text) {
        return isPlain(text) ? text : UNPRINTABLE.matcher(text).replaceAll("?");
    }

    /** Nearly every text is, and each one from another agent passes here. */
    private static boolean isPlain(String text) {
        for (int i = 0; i < text.length(); i++) {
            if (text.charAt(i) < ' ' || text.charAt(i) > '~') {
                return false;
            }
        }
        return true;
    }

    /** {@return the text on one line, so that no part of it can pose as a line of ours} */
    public static String line(String text) {
        return lines(text).replace('\n', '?').replace('\t', '?');
    }

    /** {@return the text on one line, and cut off if it is long} */
    public static String shortLine(String text) {
        return line(text.length() <= MAX_CHARACTERS ? text : text.substring(0, MAX_CHARACTERS) + "...");
    }

    /** {@return a writer that passes everything through {@link #lines}, without a buffer} */
    public static PrintWriter writer(PrintWriter to) {
        return new PrintWriter(new Writer() {
            @Override
            public void write(char[] text, int offset, int length) {
                to.write(lines(new String(text, offset, length)));
            }

            @Override
            public void flush() {
                to.flush();
            }

            @Override
            public void close() {
                to.close();
            }
        });
    }
}
