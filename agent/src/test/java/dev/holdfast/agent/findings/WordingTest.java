package dev.holdfast.agent.findings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.typesafe.config.ConfigFactory;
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
    @CsvSource(delimiterString = "=>", quoteCharacter = '~', textBlock = """
            "x {three} y" => x a, b, c y
            "{three|and}, {three|or}, {three|,}" => a, b and c, a, b or c, a,b,c
            "{one|is/are} {three|is/are} {count|is/are}" => is are are
            "run {--add three} {--remove missing} now" => run --add a --add b --add c now
            "use {unusedSubnet}" => use UNUSED_SUBNET
            "run {spaced}" => run 'node.labels.disk == ssd'
            "ipam: { subnet: {one} } {{json .State}}" => ipam: { subnet: a } {{json .State}}
            { each = three, text = "{three}:{ports} {spaced|is/are}" } => a:1 is / b:2 is / c:3 is
            { if = one, text = yes } => yes
            { unless = missing, text = yes } => yes
            { if = missing, text = no } => ~~
            { unless = one, text = no } => ~~
            "Run `top` on {one}." => Run top on a.
            { text = Run, command = "ping {one}", comment = "on {one}" } => Run ping a   # on a
            { insert = commands, comment = "on {one}" } => first / second   # as root; on a
            """)
    void rendersStep(String line, String expected) {
        assertThat(String.join(" / ", render("steps = " + line, Part.STEPS, VALUES)))
                .isEqualTo(expected);
    }

    @Test
    void usesTheFirstVariantThatAppliesForThePartsThatItMentions() {
        String entry = """
                title = default
                detail = default
                steps = default
                variants = [
                  { when = missing, title = first }
                  { when = one, title = second, steps = [] }
                  { when = three, detail = third }
                ]
                """;

        assertThat(render(entry, Part.TITLE, VALUES)).containsExactly("second");
        assertThat(render(entry, Part.DETAIL, VALUES)).containsExactly("default");
        assertThat(render(entry, Part.STEPS, VALUES)).isEmpty();
    }

    @Test
    void neverInterpretsTheTextOfAValue() {
        assertThat(render("title = \"{nested}\"", Part.TITLE, VALUES)).containsExactly("{one} $1");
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

        assertThat(render("steps.command = \"docker service ps {service} {--filter service}\"", Part.STEPS, values))
                .containsExactly("docker service ps SERVICE --filter SERVICE");
        assertThat(render("summary = \"Check {service}.\"", Part.SUMMARY, values))
                .containsExactly("Check SERVICE.");
    }

    @Test
    void doesNotTreatTheEndOfATruncatedListAsAnItem() {
        Map<String, List<String>> values = Map.of("hosts", List.of("a", "b", "and 3 more"));

        assertThat(render("title = \"{hosts|and} are down\"", Part.TITLE, values))
                .containsExactly("a, b, and 3 more are down");
        assertThat(render("steps { each = hosts, command = \"ping {hosts}\" }", Part.STEPS, values))
                .containsExactly("ping a", "ping b");
    }

    @Test
    void rejectsMisspelledKey() {
        assertThatThrownBy(() -> render("title { when = x, text = y }", Part.TITLE, VALUES))
                .hasMessageContaining("'text, when': unknown key");
    }

    private static List<String> render(String entry, Part part, Map<String, List<String>> values) {
        Wording wording = new Wording(ConfigFactory.parseString(entry));
        Wording.Values lookUp = name -> values.getOrDefault(name, List.of());
        if (part != Part.STEPS) {
            return wording.render(part, lookUp);
        }
        List<Step> commands = List.of(Step.ofShell("first"), Step.ofShell("second   # as root"));
        return wording.steps(lookUp, _ -> commands).stream().map(Step::line).toList();
    }
}
