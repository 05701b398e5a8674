package dev.holdfast.agent.cluster.peers;

import com.fasterxml.jackson.annotation.JsonAutoDetect;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectReader;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.CoercionAction;
import com.fasterxml.jackson.databind.cfg.CoercionInputShape;
import com.fasterxml.jackson.databind.deser.std.StringDeserializer;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.type.LogicalType;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.holdfast.agent.runtime.text.Printable;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.peer.Heartbeat;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.host.EnumDefaults;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.zip.DeflaterInputStream;
import java.util.zip.InflaterInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Converts {@link PeerRequest}s and {@link PeerReply}s to and from JSON of the form
 * {@code {"type": "Report", "body": {...}}}. The type is the record's simple name, and the body holds its
 * components.
 *
 * <p>Input comes from other hosts, so decoding is strict and bounded: a missing, out-of-range or wrongly typed
 * field makes a message malformed. Unknown fields are ignored and unknown constants get {@link EnumDefaults}, because
 * they may come from a newer version.
 *
 * <p>The Java names of the messages are the wire format, which {@code PeerProtocolCompatibilityTest} freezes.
 */
public final class PeerCodec {
    private static final String TYPE = "type";
    private static final String BODY = "body";
    private static final int MAX_DEPTH = 16;
    private static final int MAX_ERROR_LENGTH = 160;

    /** The limit for a decompressed document, which is enough for the status of an agent with 255 instances. */
    private static final int MAX_DOCUMENT_BYTES = 512 << 10;

    /** The limit for JSON tokens. Without it, a message made of brackets would take 25 times its length in memory. */
    private static final int MAX_TOKENS = 16_000;

    private static final Map<String, Class<? extends PeerRequest>> REQUESTS = typesByName(PeerRequest.class);
    private static final Map<String, Class<? extends PeerReply>> REPLIES = typesByName(PeerReply.class);

    private static final JsonMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .streamReadConstraints(StreamReadConstraints.builder()
                            .maxNestingDepth(MAX_DEPTH)
                            .maxTokenCount(MAX_TOKENS)
                            .build())
                    .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
                    // Otherwise Jackson caches thousands of field names that a peer invents.
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .build())
            .addModule(new Jdk8Module())
            .addModule(new EnumDefaults())
            .enable(
                    DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
                    DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
                    DeserializationFeature.FAIL_ON_NUMBERS_FOR_ENUMS)
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES, DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .disable(MapperFeature.ALLOW_COERCION_OF_SCALARS)
            .visibility(PropertyAccessor.GETTER, JsonAutoDetect.Visibility.NONE)
            .visibility(PropertyAccessor.IS_GETTER, JsonAutoDetect.Visibility.NONE)
            .visibility(PropertyAccessor.FIELD, JsonAutoDetect.Visibility.ANY)
            .withCoercionConfig(LogicalType.Textual, text -> {
                for (CoercionInputShape shape :
                        List.of(CoercionInputShape.Integer, CoercionInputShape.Float, CoercionInputShape.Boolean)) {
                    text.setCoercion(shape, CoercionAction.Fail);
                }
            })
            .addModule(new SimpleModule()
                    .addDeserializer(String.class, new SanitizingDeserializer())
                    .addSerializer(PeerReply.Document.class, new DocumentSerializer())
                    .addDeserializer(PeerReply.Document.class, new DocumentDeserializer()))
            .build();

    private static final Pattern BETWEEN_WORDS = Pattern.compile("(?<=[a-z])(?=[A-Z])");

    /** Caches each record's components. The JDK does not, and the reflection costs more than decoding a message. */
    private static final ClassValue<List<RecordComponent>> COMPONENTS = new ClassValue<>() {
        @Override
        protected List<RecordComponent> computeValue(Class<?> type) {
            return List.of(type.getRecordComponents());
        }
    };

    /** Longer heartbeats are not cached, which bounds the size of the cache. */
    private static final int MAX_CACHED_CHARS = 8 << 10;

    private static final int MAX_CACHED_REPORTS = 64;

    // While nothing changes, an agent sends the same heartbeat every second, and the JSON is identical for requests and
    // replies. Encoding and decoding it costs more than sending it, so both results are cached.
    private static final Map<String, Heartbeat> DECODED_REPORTS = new ConcurrentHashMap<>();
    private static volatile Map.@Nullable Entry<Heartbeat, String> lastEncoded;

    private record Envelope(String type, Object body) {}

    /** Sanitizes strings from peers, because they appear in logs and on terminals. */
    private static final class SanitizingDeserializer extends StringDeserializer {
        private static final long serialVersionUID = 1L;

        @Override
        public String deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            return Printable.shortLine(super.deserialize(parser, context));
        }
    }

    /** Writes an embedded JSON document deflated and in Base64, so that a large status fits into one frame. */
    private static final class DocumentSerializer extends JsonSerializer<PeerReply.Document> {
        @Override
        public void serialize(PeerReply.Document document, JsonGenerator generator, SerializerProvider provider)
                throws IOException {
            try (InputStream bytes = new DeflaterInputStream(
                    new ByteArrayInputStream(document.json().getBytes(StandardCharsets.UTF_8)))) {
                generator.writeBinary(bytes.readAllBytes());
            }
        }
    }

    /** Inflates an embedded JSON document, with a size limit against decompression bombs. */
    private static final class DocumentDeserializer extends JsonDeserializer<PeerReply.Document> {
        @Override
        public PeerReply.Document deserialize(JsonParser parser, DeserializationContext context) throws IOException {
            try (InputStream bytes =
                    new InflaterInputStream(new ByteArrayInputStream(context.readValue(parser, byte[].class)))) {
                String json = new String(bytes.readNBytes(MAX_DOCUMENT_BYTES), StandardCharsets.UTF_8);
                if (bytes.read() >= 0) {
                    throw new IOException("the document is larger than " + (MAX_DOCUMENT_BYTES >> 10) + " KB");
                }
                return new PeerReply.Document(json);
            }
        }
    }

    private PeerCodec() {}

    /** Signals that a text is not a valid message. */
    public static final class DecodeException extends Exception {
        private static final long serialVersionUID = 1L;

        private final PeerRefusal refusal;

        DecodeException(PeerRefusal refusal, String detail) {
            super(detail);
            this.refusal = refusal;
        }

        /** Returns {@link PeerRefusal#MALFORMED} or {@link PeerRefusal#UNKNOWN_REQUEST}. */
        public PeerRefusal refusal() {
            return refusal;
        }
    }

    /** Encodes a request as JSON. */
    public static String encode(PeerRequest request) {
        return request instanceof PeerRequest.Report(Heartbeat report) ? writeReport(report) : write(request);
    }

    /** Encodes a reply as JSON. {@link PeerReply.NoAnswer} represents a local failure and is rejected. */
    public static String encode(PeerReply reply) {
        if (reply instanceof PeerReply.NoAnswer) {
            throw new IllegalArgumentException("NoAnswer must not be sent");
        }
        return reply instanceof PeerReply.Report(Heartbeat report) ? writeReport(report) : write(reply);
    }

    private static String writeReport(Heartbeat report) {
        Map.Entry<Heartbeat, String> last = lastEncoded;
        String text =
                last != null && last.getKey().equals(report) ? last.getValue() : write(new PeerRequest.Report(report));
        // Store this report object even if an equal one was cached. The same object is sent to the other peers next,
        // and equals() is fastest when it compares an object with itself.
        lastEncoded = Map.entry(report, text);
        return text;
    }

    /** Decodes and validates a request. */
    public static PeerRequest decodeRequest(String text) throws DecodeException {
        Heartbeat known = findDecoded(text);
        return known != null ? new PeerRequest.Report(known) : cacheIfReport(text, read(text, REQUESTS));
    }

    /** Decodes and validates a reply. The result is never a {@link PeerReply.NoAnswer}. */
    public static PeerReply decodeReply(String text) throws DecodeException {
        Heartbeat known = findDecoded(text);
        return known != null ? new PeerReply.Report(known) : cacheIfReport(text, read(text, REPLIES));
    }

    private static @Nullable Heartbeat findDecoded(String text) {
        return text.length() <= MAX_CACHED_CHARS ? DECODED_REPORTS.get(text) : null;
    }

    private static <T> T cacheIfReport(String text, T message) {
        if (DECODED_REPORTS.size() >= MAX_CACHED_REPORTS) {
            DECODED_REPORTS.clear();
        }
        if (text.length() <= MAX_CACHED_CHARS) {
            switch (message) {
                case PeerRequest.Report(Heartbeat report) -> DECODED_REPORTS.put(text, report);
                case PeerReply.Report(Heartbeat report) -> DECODED_REPORTS.put(text, report);
                default -> {}
            }
        }
        return message;
    }

    /** Returns whether the text has the type of a heartbeat report, even if its body is invalid. */
    static boolean isReport(String text) {
        try {
            return JSON.readTree(text).path(TYPE).asText().equals(PeerRequest.Report.class.getSimpleName());
        } catch (JsonProcessingException e) {
            return false;
        }
    }

    /** Returns the request's type as a metric label, for example {@code reach}. */
    public static String metricLabel(PeerRequest request) {
        return BETWEEN_WORDS
                .matcher(request.getClass().getSimpleName())
                .replaceAll("-")
                .toLowerCase(Locale.ROOT);
    }

    private static <T> Map<String, Class<? extends T>> typesByName(Class<T> sealed) {
        return Arrays.stream(sealed.getPermittedSubclasses())
                .filter(kind -> kind.isRecord() && kind != PeerReply.NoAnswer.class)
                .map(kind -> kind.<T>asSubclass(sealed))
                .collect(Collectors.toMap(Class::getSimpleName, Function.identity()));
    }

    private static String write(Object message) {
        try {
            return JSON.writeValueAsString(new Envelope(message.getClass().getSimpleName(), message));
        } catch (JsonProcessingException e) {
            throw new IllegalArgumentException(e);
        }
    }

    private static <T> T read(String text, Map<String, Class<? extends T>> kinds) throws DecodeException {
        try {
            JsonNode root = JSON.readTree(text);
            if (root == null || !root.path(TYPE).isTextual() || !root.path(BODY).isObject()) {
                throw malformed("a message must be an object with type and body");
            }
            Class<? extends T> kind = kinds.get(root.path(TYPE).textValue());
            if (kind == null) {
                throw new DecodeException(PeerRefusal.UNKNOWN_REQUEST, "unknown message type");
            }
            ObjectReader reader = JSON.readerFor(kind);
            T message = reader.readValue(root.path(BODY));
            requireComplete(message, kind.getSimpleName());
            return message;
        } catch (JsonProcessingException e) {
            throw malformed(firstLine(e.getOriginalMessage()));
        } catch (IOException | IllegalArgumentException | ArithmeticException e) {
            throw malformed(firstLine(String.valueOf(e.getMessage())));
        }
    }

    /** Rejects nulls in a decoded message, which Jackson produces for missing fields that are not {@link Optional}. */
    private static void requireComplete(@Nullable Object value, String path) throws DecodeException {
        switch (value) {
            case null -> throw malformed(path + " is missing");
            case Optional<?> optional when optional.isPresent() -> requireComplete(optional.get(), path);
            case Collection<?> items -> {
                for (Object item : items) {
                    requireComplete(item, path);
                }
            }
            case Record _ -> {
                for (RecordComponent component : COMPONENTS.get(value.getClass())) {
                    requireComplete(componentValue(value, component), path + "." + component.getName());
                }
            }
            default -> {}
        }
    }

    private static @Nullable Object componentValue(Object value, RecordComponent component) {
        try {
            return component.getAccessor().invoke(value);
        } catch (ReflectiveOperationException e) {
            throw new IllegalArgumentException(component.getName() + " cannot be read", e);
        }
    }

    private static DecodeException malformed(String detail) {
        return new DecodeException(PeerRefusal.MALFORMED, detail);
    }

    /** Shortens a message that may quote a peer's input to one line. */
    private static String firstLine(String text) {
        String line = Printable.shortLine(text.lines().findFirst().orElse(""));
        return line.length() <= MAX_ERROR_LENGTH ? line : line.substring(0, MAX_ERROR_LENGTH) + "...";
    }
}
