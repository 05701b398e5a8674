package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.runtime.text.Runbooks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RunbookPageTest {
    private static final Path RUNBOOKS = Path.of("../docs/runbooks.md");
    private static final Path RULES = Path.of("../deploy/prometheus/holdfast.rules.yml");

    @Test
    void findingsAndPrometheusAlertsLinkToExistingAnchors() throws IOException {
        List<String> anchors = findAll(" id=\"([^\"]+)\"", RunbookPage.render(Files.readString(RUNBOOKS)));

        assertThat(anchors)
                .containsAll(Stream.of(FindingCode.values())
                        .flatMap(code -> Runbooks.linkFor(code).stream())
                        .map(link -> link.substring(link.indexOf('#') + 1))
                        .toList())
                .containsAll(findAll("/runbooks#([\\w-]+)", Files.readString(RULES)));
    }

    @Test
    void hasNoDeadLinksAndNoUnrenderedMarkdown() throws IOException {
        String html = RunbookPage.render(Files.readString(RUNBOOKS));

        assertThat(findAll("href=\"#([^\"]+)\"", html)).isNotEmpty().isSubsetOf(findAll(" id=\"([^\"]+)\"", html));
        assertThat(findAll("href=\"(?!#|https://)([^\"]+)\"", html)).containsExactly("/");
        assertThat(html.lines().filter(line -> line.matches(".*(```|\\*\\*|]\\(|<p>[|#]).*|\\|.*")))
                .isEmpty();
    }

    @Test
    void namesOtherDocumentationPagesInsteadOfLinkingToThem() {
        assertThat(RunbookPage.render("[Run `join`](how-to/administration.md#add-a-host), or [see below](#no-token)."))
                .endsWith(
                        "<p>Run <code>join</code> (docs/how-to/administration.md), or <a href=\"#no-token\">see below</a>.</p>\n");
    }

    @Test
    void escapesRawHtml() {
        assertThat(RunbookPage.render("A <b>tag</b>.\n\n<script>alert(1)</script>"))
                .endsWith("<p>A &lt;b&gt;tag&lt;/b&gt;.</p>\n<p>&lt;script&gt;alert(1)&lt;/script&gt;</p>\n");
    }

    private static List<String> findAll(String regex, String text) {
        return Pattern.compile(regex)
                .matcher(text)
                .results()
                .map(match -> match.group(1))
                .toList();
    }
}
