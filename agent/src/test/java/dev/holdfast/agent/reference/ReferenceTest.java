package dev.holdfast.agent.reference;

import static dev.holdfast.agent.reference.Markdown.code;
import static dev.holdfast.agent.reference.Markdown.table;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import dev.holdfast.agent.cli.CommandReference;
import dev.holdfast.agent.cluster.survey.InitRefusedException.InitRefusal;
import dev.holdfast.agent.findings.Catalog;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.FindingCode.Severity;
import dev.holdfast.agent.monitoring.metrics.MetricReference;
import dev.holdfast.config.keywords.Keywords;
import dev.holdfast.config.keywords.Keywords.Block;
import dev.holdfast.config.keywords.Keywords.Keyword;
import dev.holdfast.config.keywords.Keywords.Outcome;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.vrrp.wire.RejectReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Checks that the generated sections of {@code docs/reference}, the runbooks and the man page match the code. Each
 * section lies between the comments "generated: NAME" and "end of generated". {@code ./dev reference} runs this test
 * with {@code -Dgolden.update=true}, which rewrites the sections instead.
 */
class ReferenceTest {
    private static final Path PAGES = Path.of("../docs/reference");

    @Test
    void documentsAllCommands() throws IOException {
        assertPage("commands.md", "commands", CommandReference.markdown());
        assertSection(Path.of("../deploy/man/holdfast.1"), ".\\\" %s\n", "man", CommandReference.man());
    }

    @Test
    void documentsAllMetrics() throws IOException {
        assertPage("metrics.md", "metrics", MetricReference.table());
    }

    @Test
    void documentsAllHealingActions() throws IOException {
        assertPage(
                "actions.md",
                "actions",
                table(
                        List.of("Action", "Description", "Scope", "Limit per hour", "Risks", "Follow-up"),
                        Stream.of(Action.values()).map(ReferenceTest::actionRow)));
    }

    @Test
    void documentsAllFindingsAndReasons() throws IOException {
        String page = "findings.md";
        assertPage(page, "findings", findingsTable());
        assertPage(page, "notes", notesTable());
        assertPage(page, "reasons", reasonsTable(Reason.values(), Reason::label, Reason::text));
        assertPage(
                page,
                "init",
                reasonsTable(InitRefusal.values(), InitRefusal::label, reason -> javadoc("agent", reason)));
        assertPage(
                page,
                "advertisements",
                reasonsTable(RejectReason.values(), RejectReason::label, reason -> javadoc("vrrp-core", reason)));
        assertPage(page, "peers", reasonsTable(PeerRefusal.values(), PeerRefusal::label, PeerRefusal::text));
    }

    @Test
    void hasRunbookForEachErrorAndWarning() throws IOException {
        assertPage("../runbooks.md", "runbooks", RunbookReference.markdown());
    }

    @Test
    void documentsAllKeepalivedKeywords() throws IOException {
        assertPage(
                "keepalived.md",
                "keywords",
                Stream.of(Outcome.values()).map(ReferenceTest::keywordsSection).collect(Collectors.joining("\n")));
    }

    private static List<String> actionRow(Action action) {
        String risks = action.risks().stream().map(Action.Risk::label).collect(Collectors.joining(", "));
        return List.of(
                code(action.label()),
                javadoc("swarm-heal", action),
                action.scope().label(),
                Integer.toString(action.limit().perHour()),
                risks.isEmpty() ? "none" : risks,
                action.step() == Action.Step.CONTINUES ? "yes" : "no");
    }

    /** Lists the errors and warnings without a description, because their runbooks begin with one. */
    private static String findingsTable() {
        return table(
                List.of("Reported by", "Severity", "Codes"),
                Stream.of(false, true)
                        .flatMap(doctorOnly -> Stream.of(Severity.ERROR, Severity.WARNING)
                                .map(severity -> List.of(
                                        doctorOnly ? "Only `holdfast doctor`" : "`holdfast status`",
                                        severity.label(),
                                        findings(severity)
                                                .filter(finding -> isDoctorOnly(finding) == doctorOnly)
                                                .map(ReferenceTest::linkToRunbook)
                                                .collect(Collectors.joining(", "))))));
    }

    private static String notesTable() {
        return table(
                List.of("Code", "Meaning"),
                findings(Severity.NOTE)
                        .map(note -> List.of(
                                code(note.label()),
                                Catalog.entry(note).getString("description")
                                        + (isDoctorOnly(note) ? " Only `holdfast doctor` reports this." : ""))));
    }

    private static Stream<FindingCode> findings(Severity severity) {
        return Stream.of(FindingCode.values())
                .filter(finding -> finding.severity() == severity)
                .sorted(Comparator.comparing(FindingCode::label));
    }

    /** A stopped agent cannot report itself, so only the doctor does that, whatever the scope of the code. */
    private static boolean isDoctorOnly(FindingCode finding) {
        return finding.scope() == FindingCode.Scope.DOCTOR || finding == FindingCode.AGENT_NOT_RUNNING;
    }

    private static String linkToRunbook(FindingCode finding) {
        return "[" + code(finding.label()) + "](../runbooks.md#" + finding.label() + ")";
    }

    private static <T> String reasonsTable(T[] reasons, Function<T, String> label, Function<T, String> meaning) {
        return table(
                List.of("Reason", "Meaning"),
                Stream.of(reasons)
                        .sorted(Comparator.comparing(label))
                        .map(reason -> List.of(code(label.apply(reason)), meaning.apply(reason))));
    }

    /** Renders the keywords that have one outcome. Keywords with the same note share a row, whatever their block. */
    private static String keywordsSection(Outcome outcome) {
        Map<String, Set<String>> namesByNote = new LinkedHashMap<>();
        for (Keyword keyword : Keywords.all()) {
            if (keyword.outcome() == outcome) {
                namesByNote
                        .computeIfAbsent(keyword.note(), _ -> new LinkedHashSet<>())
                        .add(unambiguousName(keyword));
            }
        }
        String heading = switch (outcome) {
            case SUPPORTED -> "Supported";
            case PARTIALLY_SUPPORTED -> "Partially supported";
            case IGNORED -> "Ignored";
            case REJECTED -> "Rejected";
        };
        String column = switch (outcome) {
            case SUPPORTED, PARTIALLY_SUPPORTED -> "Equivalent";
            case IGNORED -> "Explanation";
            case REJECTED -> "Replacement";
        };
        Stream<List<String>> rows =
                namesByNote.entrySet().stream().map(row -> List.of(String.join(" ", row.getValue()), row.getKey()));
        return "### " + heading + " keywords\n\n" + table(List.of("Keyword", column), rows);
    }

    /** Names the keyword's block only if another block has a keyword of that name which is handled differently. */
    private static String unambiguousName(Keyword keyword) {
        boolean isAmbiguous = Keywords.all().stream()
                .filter(other -> other.name().equals(keyword.name()))
                .anyMatch(other ->
                        other.outcome() != keyword.outcome() || !other.note().equals(keyword.note()));
        if (!isAmbiguous) {
            return code(keyword.name());
        }
        return code(keyword.name())
                + (keyword.block() == Block.TOP
                        ? " (at the top level)"
                        : " (in " + code(keyword.block().title()) + ")");
    }

    /** Extracts an enum constant's Javadoc from its source file in the given Maven module, as one line of Markdown. */
    private static String javadoc(String module, Enum<?> constant) {
        String file = constant.getDeclaringClass().getNestHost().getName().replace('.', '/') + ".java";
        // Captures the text of the Javadoc comment that directly precedes the constant's name.
        Matcher comment = Pattern.compile("/\\*\\*((?:[^*]++|\\*(?!/))*+)\\*/\\s*" + constant.name() + "\\b")
                .matcher(contentOf(Path.of("..", module, "src/main/java", file).toFile(), StandardCharsets.UTF_8));
        assertThat(comment.find())
                .as("%s has Javadoc, for the reference", constant)
                .isTrue();
        return comment.group(1)
                .replaceAll("\\s*\n\\s*\\*?\\s*", " ")
                .replaceAll("\\{@code (.*?)}", "`$1`")
                .strip();
    }

    private static void assertPage(String page, String name, String expected) throws IOException {
        assertSection(PAGES.resolve(page), "<!-- %s -->\n", name, "\n" + expected + "\n");
    }

    /**
     * Compares one generated section of a file with the expected text, or rewrites it in update mode.
     *
     * @param commentFormat a comment line in the file's language, with {@code %s} for its text
     */
    private static void assertSection(Path file, String commentFormat, String name, String expected)
            throws IOException {
        String text = Files.readString(file);
        String opening = commentFormat.formatted("generated: " + name);
        String closing = commentFormat.formatted("end of generated");
        assertThat(text).containsSubsequence(opening, closing);
        int begin = text.indexOf(opening) + opening.length();
        int end = text.indexOf(closing, begin);
        if (Boolean.getBoolean("golden.update")) {
            Files.writeString(file, text.substring(0, begin) + expected + text.substring(end));
        } else {
            assertThat(text.substring(begin, end))
                    .as("%s is stale; run ./dev reference", file)
                    .isEqualTo(expected);
        }
    }
}
