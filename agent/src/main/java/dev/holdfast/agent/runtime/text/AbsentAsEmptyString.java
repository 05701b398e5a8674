package dev.holdfast.agent.runtime.text;

import com.fasterxml.jackson.annotation.JacksonAnnotationsInside;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.databind.BeanProperty;
import com.fasterxml.jackson.databind.DeserializationContext;
import com.fasterxml.jackson.databind.JsonDeserializer;
import com.fasterxml.jackson.databind.JsonSerializer;
import com.fasterxml.jackson.databind.SerializerProvider;
import com.fasterxml.jackson.databind.annotation.JsonDeserialize;
import com.fasterxml.jackson.databind.annotation.JsonSerialize;
import com.fasterxml.jackson.databind.deser.ContextualDeserializer;
import com.fasterxml.jackson.databind.exc.InvalidFormatException;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.util.Optional;

/**
 * Marks an {@code Optional} string or enum whose absence is written to JSON as {@code ""} rather than
 * {@code null}, as the status format requires. An unknown enum label is also read as absent, so that reports
 * from a newer agent remain readable during a rolling upgrade.
 */
@Retention(RetentionPolicy.RUNTIME)
@JacksonAnnotationsInside
@JsonSerialize(using = AbsentAsEmptyString.Serializer.class)
@JsonDeserialize(using = AbsentAsEmptyString.Deserializer.class)
public @interface AbsentAsEmptyString {
    /** Writes the value, or an empty string. */
    final class Serializer extends JsonSerializer<Optional<?>> {
        @Override
        public void serialize(Optional<?> value, JsonGenerator out, SerializerProvider context) throws IOException {
            context.defaultSerializeValue(value.isPresent() ? value.get() : "", out);
        }
    }

    /** Reads the value as the type argument of the annotated {@code Optional}. */
    final class Deserializer extends JsonDeserializer<Optional<?>> implements ContextualDeserializer {
        private final Class<?> valueType;

        Deserializer() {
            this(String.class);
        }

        private Deserializer(Class<?> valueType) {
            this.valueType = valueType;
        }

        @Override
        public Deserializer createContextual(DeserializationContext context, BeanProperty property) {
            return new Deserializer(property.getType().getContentType().getRawClass());
        }

        @Override
        public Optional<?> deserialize(JsonParser in, DeserializationContext context) throws IOException {
            if (in.getText().isEmpty()) {
                return Optional.empty();
            }
            try {
                return Optional.ofNullable(context.readValue(in, valueType));
            } catch (InvalidFormatException unknownLabel) {
                return Optional.empty();
            }
        }

        @Override
        public Optional<?> getNullValue(DeserializationContext context) {
            return Optional.empty();
        }
    }
}
