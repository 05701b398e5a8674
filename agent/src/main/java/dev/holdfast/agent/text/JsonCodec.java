package dev.holdfast.agent.text;

import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.MapperFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.SerializationFeature;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.cfg.MapperConfig;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.AnnotatedClass;
import com.fasterxml.jackson.databind.introspect.AnnotatedParameter;
import com.fasterxml.jackson.databind.introspect.JacksonAnnotationIntrospector;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.module.SimpleModule;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.finding.Finding;
import dev.holdfast.swarm.core.reason.LabelledEnum;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Records as JSON, for the control socket, the page and {@code --json}.
 * Each text that it writes is one {@link Printable} line. What it reads is null only where the record allows that.
 */
public final class JsonCodec {
    /** Later times would overflow where they are shown. */
    private static final long MAX_EPOCH_SECONDS = 1L << 40;

    /** By default, Jackson would cache thousands of field names that clients invent. */
    private static final ObjectMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .build())
            .annotationIntrospector(new Conventions())
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .disable(MapperFeature.AUTO_DETECT_IS_GETTERS)
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .addModule(convert(Instant.class, String.class, Instant::toString, JsonCodec::instant))
            .addModule(convert(Duration.class, Long.class, Duration::toMillis, Duration::ofMillis))
            .addModule(convert(Finding.class, Problem.class, Problem::of, Problem::finding))
            .build();

    private JsonCodec() {}

    /** {@return the value on one line} */
    public static String write(Object value) {
        return tree(value).toString();
    }

    /** {@return the value with its texts as they are, for a file} */
    public static String verbatim(Object value) {
        return JSON.valueToTree(value).toString();
    }

    public static String indented(Object value) {
        return tree(value).toPrettyString();
    }

    public static <T> T read(String json, Class<T> type) throws IOException {
        return read(parse(json), type);
    }

    /** For other codecs. */
    public static <T> T read(JsonNode tree, Class<T> type) throws IOException {
        T value = JSON.treeToValue(tree, type);
        if (value == null) {
            throw new IOException("no value");
        }
        return value;
    }

    /** For other codecs. */
    public static JsonNode parse(String json) throws IOException {
        return filtered(JSON.readTree(json), Printable::line);
    }

    /** For other codecs. */
    public static JsonNode tree(Object value) {
        return filtered(JSON.valueToTree(value), Printable::line);
    }

    /** {@return a copy in which each name and text has passed the filter} Only a remedy keeps its lines: this host wrote them. */
    public static JsonNode filtered(JsonNode node, UnaryOperator<String> filter) {
        return switch (node) {
            case ObjectNode object -> {
                ObjectNode copy = object.objectNode();
                object.forEachEntry((name, value) -> copy.set(
                        filter.apply(name), filtered(value, name.equals("remedy") ? Printable::lines : filter)));
                yield copy;
            }
            case ArrayNode array ->
                array.arrayNode()
                        .addAll(array.valueStream()
                                .map(item -> filtered(item, filter))
                                .toList());
            case TextNode text -> TextNode.valueOf(filter.apply(text.asText()));
            default -> node;
        };
    }

    private static Instant instant(String text) {
        Instant time = Instant.parse(text);
        if (Math.abs(time.getEpochSecond()) > MAX_EPOCH_SECONDS) {
            throw new DateTimeException("out of range");
        }
        return time;
    }

    private static <T, J> SimpleModule convert(Class<T> type, Class<J> form, Function<T, J> to, Function<J, T> from) {
        return new SimpleModule(type.getName())
                .addSerializer(type, new JsonSerializer<T>() {
                    @Override
                    public void serialize(T value, JsonGenerator out, SerializerProvider context) throws IOException {
                        context.defaultSerializeValue(to.apply(value), out);
                    }
                })
                .addDeserializer(type, new JsonDeserializer<T>() {
                    @Override
                    public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
                        return from.apply(context.readValue(in, form));
                    }
                });
    }

    /** The documented form of a finding. */
    record Problem(
            String code,
            String severity,
            String key,
            String subject,
            String text,
            String remedy,
            String host,
            boolean remote,
            List<Finding> effects) {
        static Problem of(Finding found) {
            return new Problem(
                    found.code().label(),
                    found.severity().label(),
                    found.key(),
                    found.subject(),
                    found.text(),
                    String.join("\n", found.remedy()),
                    found.host(),
                    found.remote(),
                    found.effects());
        }

        Finding finding() {
            return new Finding(Code.of(code), subject, text, remedy.lines().toList(), host, remote, effects);
        }
    }

    /** Labels name constants. A missing text, list or number is empty; anything else must be there, or be {@link Nullable}. */
    private static final class Conventions extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public String[] findEnumValues(MapperConfig<?> config, AnnotatedClass type, Enum<?>[] values, String[] names) {
            return Stream.of(values)
                    .map(value -> value instanceof LabelledEnum named ? named.label() : value.name())
                    .toArray(String[]::new);
        }

        @Override
        public JsonSetter.Value findSetterInfo(Annotated member) {
            if (!(member instanceof AnnotatedParameter parameter)
                    || !parameter.getDeclaringClass().isRecord()) {
                return super.findSetterInfo(member);
            }
            RecordComponent component = parameter.getDeclaringClass().getRecordComponents()[parameter.getIndex()];
            if (component.getAnnotatedType().isAnnotationPresent(Nullable.class)) {
                return JsonSetter.Value.construct(Nulls.SET, Nulls.FAIL);
            }
            boolean hasEmpty = member.getType().isPrimitive()
                    || member.getType().isContainerType()
                    || member.getRawType() == String.class;
            return JsonSetter.Value.construct(hasEmpty ? Nulls.AS_EMPTY : Nulls.FAIL, Nulls.FAIL);
        }
    }
}
