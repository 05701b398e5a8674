package dev.holdfast.agent.reference;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.agent.monitoring.alerts.ScriptedCluster;
import dev.holdfast.agent.monitoring.status.GoldenFile;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.runtime.HoldfastVersion;
import dev.holdfast.swarm.host.StateDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Checks that the README's screenshot is up to date. It shows the status page after a network cable was unplugged.
 *
 * <p>A golden file records the checksum of the page and the texts from which the screenshot was taken. {@code ./dev
 * reference} takes a new screenshot when either has changed.
 */
class PagePictureTest {
    private static final Path PAGE = Path.of("src/main/resources/dev/holdfast/agent/api/http/status.html");
    private static final Path PICTURE = Path.of("../docs/images/status-page.png");
    private static final GoldenFile SOURCE = new GoldenFile("status-page-picture.txt");

    /** Stands in for the agent's event stream, and delivers one state. */
    private static final String FEED = """
            <script>
            class EventSource {
              addEventListener(type, listener) { queueMicrotask(() => listener({ data: JSON.stringify(STATE) })); }
              close() {}
            }
            </script>
            """;

    @Test
    void screenshotShowsCurrentPageAndTexts(@TempDir Path directory) throws Exception {
        String page = Files.readString(PAGE);
        String state = stateAfterUnpluggedCable();
        String source = "status.html: " + StateDirectory.checksum(page) + "\n" + words(state);

        if (Boolean.getBoolean("golden.update") && !source.equals(SOURCE.read())) {
            takeScreenshot(page.replace("<script>", FEED.replace("STATE", state) + "<script>"), directory);
            SOURCE.assertMatches(source);
        }

        assertThat(SOURCE.read())
                .as("%s is stale; run ./dev reference", PICTURE)
                .isEqualTo(source);
    }

    /** Returns the JSON that cube02 sends to the page, with the README's addresses and this build's version. */
    private static String stateAfterUnpluggedCable() {
        ScriptedCluster cluster = new ScriptedCluster();
        cluster.swarm().deploy("shop_web", "cube01");
        cluster.swarm().deploy("shop_web", "cube02");
        cluster.swarm().deploy("shop_db", "cube03").withData().pinnedTo("cube03");
        cluster.hosts().forEach(ScriptedCluster.Host::join);
        cluster.hosts().forEach(host -> host.startAgent(false));
        cluster.run(180);
        cluster.hosts().getFirst().setPlugged(false);
        cluster.run(90);
        ScriptedCluster.Host cube02 = cluster.hosts().get(1);
        return Pattern.compile("10\\.0\\.0\\.([123])\\b")
                .matcher(ReportCodec.writeForPage(cube02.status(), cube02.events())
                        .json())
                .replaceAll(host -> "192.168.1." + (59 + Integer.parseInt(host.group(1))))
                .replace("10.0.0.", "192.168.1.")
                .replace("\"1.0.0\"", "\"" + HoldfastVersion.current() + "\"");
    }

    private static String words(String state) throws IOException {
        JsonNode json = new ObjectMapper().readTree(state);
        return Stream.of("version", "summary", "code", "title", "detail", "remedy")
                .flatMap(key -> json.findValues(key).stream()
                        .filter(text -> text.isTextual() && !text.asText().isEmpty())
                        .map(text -> key + ": " + text.asText() + "\n"))
                .distinct()
                .collect(Collectors.joining());
    }

    private static void takeScreenshot(String html, Path directory) throws IOException, InterruptedException {
        Path shot = directory.resolve("page.png");
        ProcessBuilder command = new ProcessBuilder(
                        "chromium",
                        "--headless",
                        "--no-sandbox",
                        "--disable-background-networking",
                        "--hide-scrollbars",
                        "--window-size=1200,1040",
                        "--user-data-dir=" + directory.resolve("profile"),
                        "--screenshot=" + shot,
                        Files.writeString(directory.resolve("page.html"), html).toString())
                .redirectErrorStream(true)
                .redirectOutput(directory.resolve("log").toFile());
        command.environment().put("TZ", "UTC");
        Process chromium = command.start();
        try {
            assertThat(chromium.waitFor(2, TimeUnit.MINUTES) && Files.exists(shot))
                    .as("Chromium takes a screenshot: %s", Files.readString(directory.resolve("log")))
                    .isTrue();
        } finally {
            chromium.destroy();
        }
        Files.write(PICTURE, Files.readAllBytes(shot));
    }
}
