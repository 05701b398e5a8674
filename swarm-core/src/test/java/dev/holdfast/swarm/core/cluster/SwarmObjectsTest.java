package dev.holdfast.swarm.core.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SwarmObjectsTest {

    /** Each word is an id and, after it, a fingerprint of one digit. */
    private static SwarmObjects of(String words) {
        return new SwarmObjects(Arrays.stream(words.split(" "))
                .map(word -> new SwarmObjects.Item("service", word.substring(0, 1), word.substring(0, 1), word))
                .toList());
    }

    @ParameterizedTest
    @CsvSource({
        "a1 b1, a1 b1, '', ''",
        "a1 b1, a1, b, b",
        "a1, a1 b1, '', b",
        "a1 b1, a1 b2, b, b",
        "a1 b2, a1 b1, b, b"
    })
    void anObjectThatDiffersMayBeNewerOnEitherSide(String here, String there, String missing, String different) {
        assertThat(of(here).missingFrom(of(there)))
                .extracting(SwarmObjects.Item::name)
                .containsExactly(missing.lines().toArray(String[]::new));
        assertThat(of(here).differencesTo(of(there)))
                .extracting(SwarmObjects.Item::name)
                .containsExactly(different.lines().toArray(String[]::new));
    }
}
