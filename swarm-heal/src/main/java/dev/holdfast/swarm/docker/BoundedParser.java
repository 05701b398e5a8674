package dev.holdfast.swarm.docker;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import java.io.IOException;
import java.io.Reader;
import org.jspecify.annotations.Nullable;

/**
 * A JSON parser that limits the memory used by each object in a Docker response. Any worker or image can
 * contribute labels of arbitrary size, and one huge object must not make a whole list unreadable. The parser
 * therefore truncates long strings and drops excess labels. An object that is still too large fails with a
 * {@link StreamConstraintsException}.
 */
final class BoundedParser extends JsonParserDelegate {

    private static final long MAX_RESPONSE_CHARS = 512L << 20;
    private static final int MAX_OBJECT_BYTES = 16 << 20;

    /** The estimated memory overhead of a token, in addition to its text. */
    private static final int TOKEN_BYTES = 50;

    /** Once a {@code Labels} map has this size, only labels that Holdfast reads are added, up to twice the size. */
    private static final long MAX_LABEL_BYTES = 128 << 10;

    /** The length at which strings are truncated, which is enough for a certificate bundle. */
    private static final int MAX_TRUNCATED_CHARS = 16 << 10;

    /** The limit for untruncated strings, which exceeds the size of any object that Swarm stores. */
    private static final int MAX_STRING_CHARS = 2 << 20;

    private final boolean truncate;
    /** The estimated memory use of the current array element so far, or of the whole response if it is no array. */
    private long objectBytes;
    /** The estimated memory use of the tokens since the last opening brace, including the brace. */
    private long bytesSinceOpeningBrace;

    /**
     * Creates a parser for one response.
     *
     * @param truncate whether to truncate strings and drop labels; if false, an object is read completely or fails
     */
    BoundedParser(JsonFactory factory, Reader response, boolean truncate) throws IOException {
        super(factory.createParser(truncate ? new TruncatingReader(response) : response));
        this.truncate = truncate;
    }

    static JsonFactory factory() {
        return JsonFactory.builder()
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxDocumentLength(MAX_RESPONSE_CHARS)
                        .maxNameLength(MAX_STRING_CHARS)
                        .maxStringLength(MAX_STRING_CHARS)
                        .build())
                // Otherwise Jackson caches the names of all labels.
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                // Closing the response stream would read it to the end.
                .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
                .build();
    }

    /** Advances to the next array element and resets the memory budget. Returns false at the end of the array. */
    boolean nextElement() throws IOException {
        objectBytes = 0;
        return nextToken() != JsonToken.END_ARRAY;
    }

    @Override
    public @Nullable JsonToken nextToken() throws IOException {
        delegate.nextToken();
        while (truncate && hasToken(JsonToken.FIELD_NAME) && isSurplusLabel()) {
            // Skip the label's value, and move on to the token after it.
            delegate.nextToken();
            delegate.skipChildren();
            delegate.nextToken();
        }
        if (hasToken(JsonToken.START_OBJECT)) {
            bytesSinceOpeningBrace = 0;
        }
        int tokenBytes = TOKEN_BYTES + getTextLength();
        bytesSinceOpeningBrace += tokenBytes;
        objectBytes += tokenBytes;
        if (objectBytes > MAX_OBJECT_BYTES) {
            throw new StreamConstraintsException("a single object is larger than " + MAX_OBJECT_BYTES + " bytes");
        }
        return currentToken();
    }

    /** Returns whether the current field is a label in a map that has used up its budget. */
    private boolean isSurplusLabel() throws IOException {
        if (!"Labels".equals(getParsingContext().getParent().getCurrentName())) {
            return false;
        }
        boolean readByHoldfast =
                currentName().startsWith("holdfast.") || currentName().startsWith("com.docker.swarm.");
        long budget = readByHoldfast ? 2 * MAX_LABEL_BYTES : MAX_LABEL_BYTES;
        // A map of labels has no nested objects, so the last opening brace is the start of this map.
        return bytesSinceOpeningBrace > budget;
    }

    /**
     * Narrows the number instead of failing. docker-java declares some 64-bit fields as {@code int}, such as
     * {@code ForceUpdate}, which some tools set to a time in nanoseconds.
     */
    @Override
    public int getIntValue() throws IOException {
        return getNumberValue().intValue();
    }

    @Override
    public long getLongValue() throws IOException {
        return getNumberType() == NumberType.BIG_INTEGER ? Long.MAX_VALUE : super.getLongValue();
    }

    /**
     * Truncates the strings in a JSON text before Jackson reads them. Jackson itself can only reject a long string,
     * and cannot continue afterward.
     */
    private static final class TruncatingReader extends Reader {
        private final Reader in;
        private long totalChars;
        private boolean inString;
        private int stringLength;
        /** Whether the previous character was the backslash that starts an escape sequence. */
        private boolean escaped;
        /** How many digits of a Unicode escape are still to come. */
        private int hexDigitsLeft;

        TruncatingReader(Reader in) {
            this.in = in;
        }

        @Override
        public int read(char[] buffer, int offset, int max) throws IOException {
            int kept = 0;
            // A Reader must not return 0, so keep reading while whole chunks are discarded.
            while (kept == 0 && max > 0) {
                int count = in.read(buffer, offset, max);
                if (count < 0) {
                    return count;
                }
                totalChars += count;
                if (totalChars > MAX_RESPONSE_CHARS) {
                    throw new StreamConstraintsException("more than " + MAX_RESPONSE_CHARS + " characters");
                }
                for (int i = offset; i < offset + count; i++) {
                    if (accept(buffer[i])) {
                        buffer[offset + kept++] = buffer[i];
                    }
                }
            }
            return kept;
        }

        /**
         * Advances the lexer state and returns whether to keep the character. An escape sequence counts as one
         * character, so it is never split.
         */
        private boolean accept(char next) {
            if (escaped) {
                escaped = false;
                hexDigitsLeft = next == 'u' ? 4 : 0;
            } else if (hexDigitsLeft > 0) {
                hexDigitsLeft--;
            } else if (next == '"') {
                inString = !inString;
                stringLength = 0;
            } else if (inString) {
                escaped = next == '\\';
                stringLength++;
            }
            return stringLength <= MAX_TRUNCATED_CHARS;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
