package dev.holdfast.agent.reference;

import static dev.holdfast.agent.reference.Markdown.code;
import static dev.holdfast.agent.reference.Markdown.table;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.contentOf;

import dev.holdfast.agent.cli.CommandReference;
import dev.holdfast.agent.init.InitRefusedException.InitRefusal;
import dev.holdfast.agent.metrics.MetricReference;
import dev.holdfast.keepalived.Keywords;
import dev.holdfast.keepalived.Keywords.Block;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.core.finding.Code;
import dev.holdfast.swarm.core.plan.Action;
import dev.holdfast.swarm.core.reason.Reason;
import dev.holdfast.vrrp.wire.RejectReason;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The parts of the reference between marks come from the code. {@code ./dev reference} writes them anew. */
class ReferenceTest {
    private static final Path PAGES = Path.of("../docs/reference");

    @Test
    void commands() throws IOException {
        assertPage("commands.md", "commands", CommandReference.markdown());
        assertPart(Path.of("../deploy/man/holdfast.1"), ".\\\" %s\n", "man", CommandReference.man());
    }

    @Test
    void metrics() throws IOException {
        assertPage("metrics.md", "metrics", MetricReference.table("holdfast_"));
        assertPage("metrics.md", "exporter", MetricReference.table("keepalived_"));
    }

    @Test
    void actions() throws IOException {
        assertPage(
                "actions.md",
                "actions",
                table(
                        List.of("action", "what it does", "scope", "per hour", "risk", "finishes"),
                        Stream.of(Action.values()).map(ReferenceTest::actionRow)));
    }

    @Test
    void findingsAndReasons() throws IOException {
        String page = "findings.md";
        assertPage(page, "findings", findings(it -> it.scope() != Code.Scope.DOCTOR));
        assertPage(page, "doctor", findings(it -> it.scope() == Code.Scope.DOCTOR));
        assertPage(page, "reasons", reasons(Reason.values(), Reason::label, Reason::text));
        assertPage(page, "init", reasons(InitRefusal.values(), InitRefusal::label, it -> javadoc("agent", it)));
        assertPage(
                page, "adverts", reasons(RejectReason.values(), RejectReason::label, it -> javadoc("vrrp-core", it)));
        assertPage(page, "peers", reasons(PeerRefusal.values(), PeerRefusal::label, PeerRefusal::text));
    }

    @Test
    void keywordsOfKeepalived() throws IOException {
        assertPage(
                "keepalived.md",
                "keywords",
                Stream.of(Block.values()).map(ReferenceTest::keywords).collect(Collectors.joining("\n")));
    }

    private static List<String> actionRow(Action action) {
        String risks = action.risks().stream().map(Action.Risk::label).collect(Collectors.joining(", "));
        return List.of(
                code(action.label()),
                javadoc("swarm-core", action),
                action.scope().label(),
                Integer.toString(action.limit().perHour()),
                risks.isEmpty() ? "none" : risks,
                action.step() == Action.Step.FINISHES ? "yes" : "no");
    }

    private static String findings(Predicate<Code> wanted) {
        return table(
                List.of("finding", "severity", "meaning"),
                Stream.of(Code.values())
                        .filter(wanted)
                        .sorted(Comparator.comparing(Code::label))
                        .map(it -> List.of(code(it.label()), it.severity().label(), javadoc("swarm-core", it))));
    }

    private static <T> String reasons(T[] all, Function<T, String> label, Function<T, String> meaning) {
        return table(
                List.of("reason", "meaning"),
                Stream.of(all)
                        .sorted(Comparator.comparing(label))
                        .map(it -> List.of(code(label.apply(it)), meaning.apply(it))));
    }

    /** Keywords that share a fate share a row. */
    private static String keywords(Block block) {
        Map<List<String>, String> names = new LinkedHashMap<>();
        Keywords.all().stream()
                .filter(keyword -> keyword.block() == block)
                .forEach(keyword -> names.merge(
                        List.of(
                                keyword.outcome()
                                        .name()
                                        .toLowerCase(Locale.ROOT)
                                        .replace('_', ' '),
                                keyword.note()),
                        code(keyword.name()),
                        (a, b) -> a + " " + b));
        return "### " + (block == Block.TOP ? "Outside of blocks" : "In " + code(block.title())) + "\n\n"
                + table(
                        List.of("keyword", "is", "what becomes of it, or why not"),
                        names.entrySet().stream()
                                .map(row -> List.of(
                                        row.getValue(),
                                        row.getKey().getFirst(),
                                        row.getKey().getLast())));
    }

    private static String javadoc(String module, Enum<?> constant) {
        String file = constant.getDeclaringClass().getNestHost().getName().replace('.', '/') + ".java";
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

    private static void assertPage(String page, String name, String wanted) throws IOException {
        assertPart(PAGES.resolve(page), "<!-- %s -->\n", name, "\n" + wanted + "\n");
    }

    private static void assertPart(Path file, String comment, String name, String wanted) throws IOException {
        String text = Files.readString(file);
        String opening = comment.formatted("generated: " + name);
        String closing = comment.formatted("end of generated");
        assertThat(text).containsSubsequence(opening, closing);
        int begin = text.indexOf(opening) + opening.length();
        int end = text.indexOf(closing, begin);
        if (Boolean.getBoolean("golden.update")) {
            Files.writeString(file, text.substring(0, begin) + wanted + text.substring(end));
        } else {
            assertThat(text.substring(begin, end))
                    .as("%s is stale; run ./dev reference", file)
                    .isEqualTo(wanted);
        }
    }
}
