package dev.holdfast.agent.api.http;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.runtime.text.Runbooks;
import dev.holdfast.swarm.core.finding.FindingCode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RunbookHtmlTest {
    @Test
    void everyLinkHasATargetAndNoMarkdownIsLeft() throws IOException {
        String html = RunbookHtml.render(Files.readString(Path.of("../docs/runbooks.md")));

        assertThat(Stream.of(FindingCode.values())
                        .flatMap(code -> Runbooks.linkFor(code).stream())
                        .filter(link -> !html.contains("<h2 id=\"" + link.substring(link.indexOf('#') + 1) + "\">")))
                .isEmpty();
        assertThat(html.lines().filter(line -> line.matches(".*(```|\\*\\*|]\\(|<p>[|#]).*")))
                .isEmpty();
    }

    @Test
    void escapesHtml() {
        assertThat(RunbookHtml.render("Run `a <b>`.\n```sh\nx < y\n```"))
                .endsWith("<p>Run <code>a &lt;b></code>.</p>\n<pre>x &lt; y\n</pre>\n");
    }
}
