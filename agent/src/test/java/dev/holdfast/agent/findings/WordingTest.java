package dev.holdfast.agent.findings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import dev.holdfast.agent.findings.Wording.Part;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the syntax of the catalog's texts, and what becomes of the values in a command. */
class WordingTest {
    private static final Map<String, List<String>> VALUES = Map.of(
            "one",
            List.of("a"),
            "three",
            List.of("a", "b", "c"),
            "ports",
            List.of("1", "2", "3"),
            "count",
            List.of("2"),
            "spaced",
            List.of("node.labels.disk == ssd"),
            "nested",
            List.of("{one} $1"));

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '"', textBlock = """
            step: x {three} y => x a, b, c y
            step: {three|and}, {three|or}, {three|,} => a, b and c, a, b or c, a,b,c
            step: {one|is/are} {three|is/are} {count|is/are} => is are are
            step: run {--add three} {--remove missing} now => run --add a --add b --add c now
            step: use {unusedSubnet} => use UNUSED_SUBNET
            step: run {spaced} => run 'node.labels.disk == ssd'
            step: ipam: { subnet: {one} } {{json .State}} => ipam: { subnet: a } {{json .State}}
            step each three: {three}:{ports} {spaced|is/are} => a:1 is / b:2 is / c:3 is
            step if one: yes => yes
            step unless missing: yes => yes
            step if missing: no => ""
            step unless one: no => ""
            """)
    void rendersLine(String line, String expected) {
        assertThat(String.join(" / ", render(line, Part.STEP, VALUES))).isEqualTo(expected);
    }

    @Test
    void usesTheFirstVariantThatAppliesForThePartsThatItMentions() {
        String entry = """
                title: default
                detail: default
                step: default

                when missing:
                title: first

                when one:
                title: second
                step:

                when three:
                detail: third
                """;

        assertThat(render(entry, Part.TITLE, VALUES)).containsExactly("second");
        assertThat(render(entry, Part.DETAIL, VALUES)).containsExactly("default");
        assertThat(render(entry, Part.STEP, VALUES)).isEmpty();
    }

    @Test
    void neverInterpretsTheTextOfAValue() {
        assertThat(render("title: {nested}", Part.TITLE, VALUES)).containsExactly("{one} $1");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "a;reboot",
                "$(reboot)",
                "`reboot`",
                "a'b",
                "a\"b",
                "a\nreboot",
                "a\n",
                "a|sh",
                "a&b",
                "a>b",
                "--image=evil",
                "-f",
                "*",
                "~",
                "a!b",
                "a\\",
                "a#",
                ""
            })
    void keepsSuspiciousValueOutOfRemedy(String value) {
        Map<String, List<String>> values = Map.of("service", List.of(value));

        assertThat(render("step: docker service ps {service} {--filter service}", Part.STEP, values))
                .containsExactly("docker service ps SERVICE --filter SERVICE");
        assertThat(render("summary: Check {service}.", Part.SUMMARY, values)).containsExactly("Check SERVICE.");
    }

    @Test
    void doesNotTreatTheEndOfATruncatedListAsAnItem() {
        Map<String, List<String>> values = Map.of("hosts", List.of("a", "b", "and 3 more"));

        assertThat(render("title: {hosts|and} are down", Part.TITLE, values))
                .containsExactly("a, b, and 3 more are down");
        assertThat(render("step each hosts: ping {hosts}", Part.STEP, values)).containsExactly("ping a", "ping b");
    }

    @Test
    void rejectsMalformedLine() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> new Wording("title when x: y"))
                .withMessage("expected 'PART [if|unless|each NAME]: TEXT', but found: title when x: y");
    }

    private static List<String> render(String entry, Part part, Map<String, List<String>> values) {
        return new Wording(entry).render(part, name -> values.getOrDefault(name, List.of()));
    }
}
