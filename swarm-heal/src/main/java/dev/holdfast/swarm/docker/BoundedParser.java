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
 * Limits the memory that one object of an answer takes. Any worker or image can bring labels of any size, and that must not hide the other objects.
 * So long strings are cut and surplus labels are dropped. Only what is still too large fails, with a {@link StreamConstraintsException}.
 */
final class BoundedParser extends JsonParserDelegate {

    private static final long MAX_ANSWER_CHARS = 512L << 20;
    private static final int MAX_OBJECT_BYTES = 16 << 20;

    /** About what a token takes in memory, besides its text. */
    private static final int TOKEN_BYTES = 50;

    /** For all labels in one place, and once more for those that Holdfast reads. */
    private static final long MAX_LABEL_BYTES = 128 << 10;

    /** Enough for a bundle of certificates. */
    private static final int MAX_SHORTENED_CHARS = 16 << 10;

    /** More than the Swarm stores for one object. */
    private static final int MAX_STRING_CHARS = 2 << 20;

    private final boolean shorten;
    private long bytes;
    private long bytesBeforeLabels;

    /** @param shorten false if the object must be read whole or not at all */
    BoundedParser(JsonFactory factory, Reader answer, boolean shorten) throws IOException {
        super(factory.createParser(shorten ? new ShortStrings(answer) : answer));
        this.shorten = shorten;
    }

    static JsonFactory factory() {
        return JsonFactory.builder()
                .streamReadConstraints(StreamReadConstraints.builder()
                        .maxDocumentLength(MAX_ANSWER_CHARS)
                        .maxNameLength(MAX_STRING_CHARS)
                        .maxStringLength(MAX_STRING_CHARS)
                        .build())
                // Otherwise Jackson caches the names of all labels.
                .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                // Closing an answer's stream would read it to its end.
                .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
                .build();
    }

    /** Moves to the next element of a list, which has a limit of its own; {@return false at the end} */
    boolean nextElement() throws IOException {
        bytes = 0;
        return nextToken() != JsonToken.END_ARRAY;
    }

    @Override
    public @Nullable JsonToken nextToken() throws IOException {
        while (delegate.nextToken() == JsonToken.FIELD_NAME && shorten && isSurplusLabel()) {
            delegate.nextToken();
            delegate.skipChildren();
        }
        if (hasToken(JsonToken.START_OBJECT)) {
            bytesBeforeLabels = bytes;
        }
        bytes += TOKEN_BYTES + getTextLength();
        if (bytes > MAX_OBJECT_BYTES) {
            throw new StreamConstraintsException("one object takes more than " + MAX_OBJECT_BYTES + " bytes");
        }
        return currentToken();
    }

    private boolean isSurplusLabel() throws IOException {
        if (!"Labels".equals(getParsingContext().getParent().getCurrentName())) {
            return false;
        }
        boolean needed = currentName().startsWith("holdfast.") || currentName().startsWith("com.docker.swarm.");
        return bytes - bytesBeforeLabels > (needed ? 2 : 1) * MAX_LABEL_BYTES;
    }

    /** The model's numbers are narrower than the engine's. Some tools put the time in nanoseconds into {@code ForceUpdate}. */
    @Override
    public int getIntValue() throws IOException {
        return getNumberValue().intValue();
    }

    @Override
    public long getLongValue() throws IOException {
        return getNumberType() == NumberType.BIG_INTEGER ? Long.MAX_VALUE : super.getLongValue();
    }

    /** Cuts the strings of a JSON text. Jackson can only refuse a long string, and can't go on after that. */
    private static final class ShortStrings extends Reader {
        private final Reader in;
        private long total;
        private boolean inString;
        private int length;
        private boolean escaped;
        private int hexDigitsLeft;

        ShortStrings(Reader in) {
            this.in = in;
        }

        @Override
        public int read(char[] buffer, int offset, int max) throws IOException {
            int kept = 0;
            while (kept == 0 && max > 0) {
                int count = in.read(buffer, offset, max);
                if (count < 0) {
                    return count;
                }
                total += count;
                if (total > MAX_ANSWER_CHARS) {
                    throw new StreamConstraintsException("more than " + MAX_ANSWER_CHARS + " characters");
                }
                for (int i = offset; i < offset + count; i++) {
                    if (keeps(buffer[i])) {
                        buffer[offset + kept++] = buffer[i];
                    }
                }
            }
            return kept;
        }

        /** An escape sequence counts as one character, so it is kept or dropped whole. */
        private boolean keeps(char next) {
            if (escaped) {
                escaped = false;
                hexDigitsLeft = next == 'u' ? 4 : 0;
            } else if (hexDigitsLeft > 0) {
                hexDigitsLeft--;
            } else if (next == '"') {
                inString = !inString;
                length = 0;
            } else if (inString) {
                escaped = next == '\\';
                length++;
            }
            return length <= MAX_SHORTENED_CHARS;
        }

        @Override
        public void close() throws IOException {
            in.close();
        }
    }
}
