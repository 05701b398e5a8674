package dev.holdfast.agent.runtime.text;

import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonInclude;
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
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.Step;
import dev.holdfast.config.TrackerKind;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.quarantine.Situation;
import dev.holdfast.swarm.core.reason.LabeledEnum;
import dev.holdfast.swarm.core.recovery.Recovery;
import dev.holdfast.swarm.core.recovery.RecoveryProgress;
import dev.holdfast.swarm.host.EnumDefaults;
import dev.holdfast.vrrp.election.VrrpState;
import dev.holdfast.vrrp.net.IpAddress;
import dev.holdfast.vrrp.policy.RiseFall;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Converts records to and from JSON for the control socket, the HTTP API and {@code --json} output. Strings may
 * come from other hosts, so they are sanitized with {@link Printable} in both directions.
 */
public final class JsonCodec {
    /** Bounds parsed timestamps, because larger values would overflow when they are formatted. */
    private static final long MAX_EPOCH_SECONDS = 1L << 40;

    private static final List<String> REMEDY_KEYS = List.of("remedy", "remedySteps");

    /** Field names are not canonicalized, because Jackson would cache thousands of names that clients invent. */
    private static final ObjectMapper JSON = JsonMapper.builder(JsonFactory.builder()
                    .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
                    .build())
            .annotationIntrospector(new Conventions())
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.USE_LONG_FOR_INTS)
            .disable(MapperFeature.AUTO_DETECT_IS_GETTERS, MapperFeature.USE_GETTERS_AS_SETTERS)
            // Components come first, then derived properties by name: reflection lists methods in no fixed order.
            .enable(MapperFeature.SORT_CREATOR_PROPERTIES_BY_DECLARATION_ORDER)
            .enable(MapperFeature.SORT_PROPERTIES_ALPHABETICALLY)
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            .addModule(new Jdk8Module())
            // An unknown enum constant, sent by a newer version, is read as the default given for its enum.
            .addModule(new EnumDefaults(
                    VrrpState.FAULT,
                    TrackerKind.CHECK,
                    RiseFall.State.UNKNOWN,
                    Recovery.Phase.DONE,
                    Situation.Kind.WAITING,
                    RecoveryProgress.State.NORMAL))
            .addModule(convert(Instant.class, String.class, Instant::toString, JsonCodec::parseInstant))
            .addModule(convert(IpAddress.class, String.class, IpAddress::toString, IpAddress::parse))
            .addModule(convert(Endpoint.class, String.class, Endpoint::toString, JsonCodec::parseEndpoint))
            .addModule(convert(Duration.class, Long.class, Duration::toMillis, Duration::ofMillis))
            .addModule(convert(Finding.class, FindingJson.class, FindingJson::of, FindingJson::finding))
            .build();

    private JsonCodec() {}

    /** Returns the value as a single line of JSON. */
    public static String write(Object value) {
        return toTree(value).toString();
    }

    /** Returns the value as JSON without sanitizing its strings, for storage in a file. */
    public static String writeVerbatim(Object value) {
        return JSON.valueToTree(value).toString();
    }

    /** Like {@link #toTree}, with the commands in the form for this host. The remedies of findings already have theirs. */
    public static JsonNode toTreeForDisplay(Object value) {
        return mapStrings(toTree(value), HostCommands::adapt);
    }

    /** Returns the value as pretty-printed JSON for display. */
    public static String writeIndented(Object value) {
        return toTreeForDisplay(value).toPrettyString();
    }

    /** Parses and sanitizes JSON, and binds it to a type. */
    public static <T> T read(String json, Class<T> type) throws IOException {
        return read(parse(json), type);
    }

    /** Binds a tree to a type, and rejects a JSON null. */
    public static <T> T read(JsonNode tree, Class<T> type) throws IOException {
        T value = JSON.treeToValue(tree, type);
        if (value == null) {
            throw new IOException("no value");
        }
        return value;
    }

    /** Parses JSON into a tree with sanitized strings. */
    public static JsonNode parse(String json) throws IOException {
        return mapStrings(JSON.readTree(json), Printable::line);
    }

    /** Converts a value into a tree with sanitized strings. */
    public static JsonNode toTree(Object value) {
        return mapStrings(JSON.valueToTree(value), Printable::line);
    }

    /**
     * Returns a copy of the tree with the filter applied to each key and string. A remedy is only passed through
     * {@link Printable#lines}, because it has several lines, whose commands are already in the form for their host.
     */
    public static JsonNode mapStrings(JsonNode node, UnaryOperator<String> filter) {
        return switch (node) {
            case ObjectNode object -> {
                ObjectNode copy = object.objectNode();
                object.forEachEntry((name, value) -> copy.set(
                        filter.apply(name), mapStrings(value, REMEDY_KEYS.contains(name) ? Printable::lines : filter)));
                yield copy;
            }
            case ArrayNode array ->
                array.arrayNode()
                        .addAll(array.valueStream()
                                .map(item -> mapStrings(item, filter))
                                .toList());
            case TextNode text -> TextNode.valueOf(filter.apply(text.asText()));
            default -> node;
        };
    }

    private static Instant parseInstant(String text) {
        Instant time = Instant.parse(text);
        if (Math.abs(time.getEpochSecond()) > MAX_EPOCH_SECONDS) {
            throw new DateTimeException("out of range");
        }
        return time;
    }

    private static Endpoint parseEndpoint(String text) {
        return Endpoint.parse(text, Endpoint.SWARM_PORT)
                .orElseThrow(() -> new IllegalArgumentException("expected HOST:PORT"));
    }

    /** Returns a module that represents a type in JSON by converting it to and from another type. */
    private static <T, J> SimpleModule convert(
            Class<T> type, Class<J> jsonType, Function<T, J> toJson, Function<J, T> fromJson) {
        return new SimpleModule(type.getName())
                .addSerializer(type, new JsonSerializer<T>() {
                    @Override
                    public void serialize(T value, JsonGenerator out, SerializerProvider context) throws IOException {
                        context.defaultSerializeValue(toJson.apply(value), out);
                    }
                })
                .addDeserializer(type, new JsonDeserializer<T>() {
                    @Override
                    public T deserialize(JsonParser in, DeserializationContext context) throws IOException {
                        return fromJson.apply(context.readValue(in, jsonType));
                    }
                });
    }

    /**
     * The JSON form of a {@link Finding}, as documented for users. The title, the detail and the remedy are only output:
     * a reader produces its own from the code and the values. {@code effects} are the other findings that this one has
     * caused. {@code folded} lists the keys of the effects that are collapsed by default, because they tell the operator
     * nothing more than their cause does.
     */
    @JsonIgnoreProperties(value = "remedySteps", allowGetters = true)
    record FindingJson(
            String code,
            String severity,
            String key,
            String subject,
            Map<String, Object> values,
            String title,
            Optional<String> detail,
            Optional<String> remedy,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<StepJson> remedySteps,
            Optional<String> runbook,
            Optional<String> host,
            boolean remote,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean outage,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean temporary,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean noRemedy,
            @JsonInclude(JsonInclude.Include.NON_EMPTY) List<String> failsOn,
            List<Finding> effects,
            List<String> folded) {
        static FindingJson of(Finding finding) {
            return new FindingJson(
                    finding.code().label(),
                    finding.severity().label(),
                    finding.key(),
                    finding.subject(),
                    finding.values(),
                    finding.title(),
                    finding.detail(),
                    HostCommands.adapt(finding.remedy(), finding).stream().reduce((first, next) -> first + "\n" + next),
                    finding.steps().stream()
                            .map(step -> StepJson.of(step, finding))
                            .toList(),
                    Runbooks.linkFor(finding.code()),
                    finding.host(),
                    finding.remote(),
                    finding.outage(),
                    finding.temporary(),
                    finding.marks().contains(Finding.Mark.NO_REMEDY),
                    finding.failsOn(),
                    finding.effects(),
                    finding.effects().stream()
                            .filter(effect -> !finding.leavesVisible(effect))
                            .map(Finding::key)
                            .toList());
        }

        Finding finding() {
            Finding finding = LabeledEnum.parse(FindingCode.class, code)
                    .map(known -> Finding.of(known, subject).withValues(values))
                    // Only the later version that has sent this code knows what its values mean.
                    .orElseGet(() -> Finding.of(FindingCode.OTHER, subject)
                            .with("title", title)
                            .with("detail", detail))
                    .failingOn(failsOn)
                    .withOutage(outage);
            finding = LabeledEnum.parse(FindingCode.Severity.class, severity)
                    .map(finding::withSeverity)
                    .orElse(finding);
            finding = temporary ? finding.asTemporaryNote() : finding;
            finding = noRemedy ? finding.withoutRemedy() : finding;
            return host.map(remote ? finding::asRemote : finding::asLocal)
                    .orElse(finding)
                    .withEffects(effects);
        }
    }

    /** The JSON form of a {@link Step}, without the parts that it does not have. */
    @JsonInclude(JsonInclude.Include.NON_EMPTY)
    record StepJson(String text, String command, String comment) {
        static StepJson of(Step step, Finding finding) {
            List<String> parts = HostCommands.adapt(List.of(step.text(), step.command(), step.comment()), finding);
            return new StepJson(parts.get(0), parts.get(1), parts.get(2));
        }
    }

    /**
     * Writes a {@link LabeledEnum} as its label, and defines how missing record components are read: a string,
     * collection or primitive gets its empty value, and any other component is required unless it is optional.
     */
    private static final class Conventions extends JacksonAnnotationIntrospector {
        private static final long serialVersionUID = 1L;

        @Override
        public String[] findEnumValues(MapperConfig<?> config, AnnotatedClass type, Enum<?>[] values, String[] names) {
            return Stream.of(values)
                    .map(value -> value instanceof LabeledEnum labeled ? labeled.label() : value.name())
                    .toArray(String[]::new);
        }

        /** Reads an unknown constant of an optional component as absent. */
        @Override
        public JsonFormat.Value findFormat(Annotated member) {
            return member.getRawType() == Optional.class
                    ? JsonFormat.Value.empty().withFeature(JsonFormat.Feature.READ_UNKNOWN_ENUM_VALUES_AS_NULL)
                    : super.findFormat(member);
        }

        /** Returns two policies: the first for a missing or null component, the second for nulls within it. */
        @Override
        public JsonSetter.Value findSetterInfo(Annotated member) {
            if (!(member instanceof AnnotatedParameter parameter)
                    || !parameter.getDeclaringClass().isRecord()) {
                return super.findSetterInfo(member);
            }

            if (member.getType().isReferenceType()) {
                // An Optional, or one of its primitive variants.
                return JsonSetter.Value.construct(Nulls.AS_EMPTY, Nulls.FAIL);
            }

            boolean hasEmpty = member.getType().isPrimitive()
                    || member.getType().isContainerType()
                    || member.getRawType() == String.class;
            // The values of a finding have no fixed type, and a later version may add any.
            boolean hasUntypedContent = member.getType().isContainerType()
                    && member.getType().getContentType().isJavaLangObject();
            return JsonSetter.Value.construct(
                    hasEmpty ? Nulls.AS_EMPTY : Nulls.FAIL, hasUntypedContent ? Nulls.SKIP : Nulls.FAIL);
        }
    }
}
