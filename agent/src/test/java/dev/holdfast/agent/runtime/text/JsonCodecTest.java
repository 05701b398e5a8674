package dev.holdfast.agent.runtime.text;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.annotation.JsonProperty;
import org.junit.jupiter.api.Test;

class JsonCodecTest {
    record Rectangle(int width, int height) {
        @JsonProperty
        int perimeter() {
            return 2 * (width + height);
        }

        @JsonProperty
        int area() {
            return width * height;
        }

        @JsonProperty
        boolean square() {
            return width == height;
        }
    }

    @Test
    void writesComponentsInDeclarationOrderThenDerivedPropertiesByName() {
        assertThat(JsonCodec.write(new Rectangle(3, 2)))
                .isEqualTo("{\"width\":3,\"height\":2,\"area\":6,\"perimeter\":10,\"square\":false}");
    }
}
