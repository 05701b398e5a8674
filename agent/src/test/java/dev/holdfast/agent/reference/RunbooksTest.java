package dev.holdfast.agent.reference;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.runtime.text.Runbooks;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Checks that {@code docs/runbooks.md} has a complete entry for every error and warning. An entry's heading is the
 * finding's code, which makes it the anchor that alerts and the reference link to.
 */
class RunbooksTest {
    private static final Path PAGE = Path.of("../docs/runbooks.md");
    /** Captures a second-level heading (group 1) and the text up to the next one (group 2). */
    private static final Pattern ENTRY = Pattern.compile("(?ms)^## ([^\n]+)\n(.*?)(?=^## |\\z)");
    /** Captures the bold label of a paragraph, provided that text follows it on the same line. */
    private static final Pattern PART = Pattern.compile("(?m)^\\*\\*(Impact|Diagnosis|Fix)\\.\\*\\* \\S");
    /** Captures the heading of one of the common steps. */
    private static final Pattern STEP = Pattern.compile("(?m)^### (.+)");

    private static final Path RULES = Path.of("../deploy/prometheus/holdfast.rules.yml");
    /** Captures the anchor of a rule's runbook link. Links whose anchor is a template expression do not match. */
    private static final Pattern RULE_ANCHOR = Pattern.compile("/runbooks#([\\w-]+)");

    private record Entry(String code, String text) {}

    static Stream<FindingCode> errorsAndWarnings() {
        return Stream.of(FindingCode.values()).filter(finding -> finding.severity() != FindingCode.Severity.NOTE);
    }

    @Test
    void hasExactlyOneEntryForEachErrorAndWarningAndPrometheusAlert() throws IOException {
        Stream<String> anchors =
                RULE_ANCHOR.matcher(Files.readString(RULES)).results().map(link -> link.group(1));
        Stream<String> others = Stream.of(URI.create(Runbooks.CLUSTER_CHANGED).getFragment(), "common steps");
        List<String> codes = Stream.concat(errorsAndWarnings().map(FindingCode::label), Stream.concat(anchors, others))
                .distinct()
                .toList();

        assertThat(entries().map(entry -> entry.code().toLowerCase(Locale.ROOT)))
                .containsExactlyInAnyOrderElementsOf(codes);
    }

    @ParameterizedTest
    @MethodSource("errorsAndWarnings")
    void entryStatesMeaningImpactAndFix(FindingCode finding) throws IOException {
        String text = textOf(finding);

        assertThat(text)
                .as(finding.label())
                .containsPattern("(?i)^\\*\\*" + finding.severity().label() + "[^*]*\\*\\* \\S");
        assertThat(PART.matcher(text).results().map(part -> part.group(1)).toList())
                .as(finding.label())
                .isIn(List.of("Impact", "Fix"), List.of("Impact", "Diagnosis", "Fix"));
    }

    /** A step that only one entry needs belongs in that entry. */
    @Test
    void linksToEachCommonStepMoreThanOnce() throws IOException {
        String page = Files.readString(PAGE);
        Stream<String> anchors = STEP.matcher(page)
                .results()
                .map(step ->
                        step.group(1).toLowerCase(Locale.ROOT).replace("'", "").replace(' ', '-'));

        assertThat(anchors)
                .isNotEmpty()
                .allMatch(anchor -> page.indexOf("(#" + anchor + ")") < page.lastIndexOf("(#" + anchor + ")"));
    }

    private static String textOf(FindingCode finding) throws IOException {
        return entries()
                .filter(entry -> entry.code().equals(finding.label()))
                .map(Entry::text)
                .findFirst()
                .orElseThrow(() -> new AssertionError(PAGE + " has no entry \"## " + finding.label() + "\""));
    }

    private static Stream<Entry> entries() throws IOException {
        return ENTRY.matcher(Files.readString(PAGE))
                .results()
                .map(match -> new Entry(match.group(1), match.group(2).strip()));
    }
}
