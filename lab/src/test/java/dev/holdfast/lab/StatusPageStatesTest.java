package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigRenderOptions;
import dev.holdfast.agent.api.http.HttpApi;
import dev.holdfast.agent.api.http.HttpApi.Pages;
import dev.holdfast.agent.api.http.ServerSentEvents;
import dev.holdfast.agent.api.http.ServerSentEvents.Feed;
import dev.holdfast.agent.monitoring.history.Event;
import dev.holdfast.agent.monitoring.status.cluster.ClusterReport;
import dev.holdfast.agent.monitoring.status.format.ReportCodec;
import dev.holdfast.agent.monitoring.status.host.HttpServerStatus;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.HoldfastConfig.HttpConfig;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Renders the status page in each state of {@code page-states.conf}, without a lab. {@code ./dev screenshots} runs this
 * test to take its screenshots.
 */
@Tag("browser")
class StatusPageStatesTest {
    private static final Path SCREENSHOTS = Path.of("target/status-page");
    private static final Duration SOON = Duration.ofSeconds(30);

    private static final Pattern AGO = Pattern.compile("\"@([+-]\\d+)\"");

    /** A feed that serves the most recently published state. */
    private static final class States implements Feed {
        private Version latest = new Version(0, "");

        private static <T> List<T> read(Config state, String key, Class<T[]> type, Instant now) throws IOException {
            String json = state.root().get(key).render(ConfigRenderOptions.concise());
            return List.of(JsonCodec.read(
                    AGO.matcher(json).replaceAll(ago -> "\"" + now.plusSeconds(Long.parseLong(ago.group(1))) + "\""),
                    type));
        }

        synchronized void publish(Config state) throws IOException {
            Instant now = Instant.now();
            ClusterReport cluster = ClusterReport.of(read(state, "agents", ClusterReport.Agent[].class, now), now);
            latest = new Version(
                    latest.number() + 1,
                    ReportCodec.writeForPage(cluster, read(state, "history", Event[].class, now))
                            .json());
            notifyAll();
        }

        @Override
        public synchronized Optional<Version> next(long than, Duration limit) throws InterruptedException {
            long end = System.nanoTime() + limit.toNanos();
            for (long left = limit.toNanos(); latest.number() <= than && left > 0; left = end - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
            return latest.number() > than ? Optional.of(latest) : Optional.empty();
        }
    }

    /** Returns a stub, because the test requests none of these pages. */
    private static Pages none() {
        return (Pages) Proxy.newProxyInstance(
                Pages.class.getClassLoader(),
                new Class<?>[] {Pages.class},
                (_, _, _) -> new Pages.Page(200, "text/plain", ""));
    }

    @Test
    void rendersEachStateAtAnyWidth(@TempDir Path directory) throws Exception {

        Config states = ConfigFactory.parseResources(getClass(), "page-states.conf")
                .withFallback(hundredServices())
                .resolve()
                .getConfig("states");
        States feed = new States();
        try (HttpApi api = new HttpApi(
                        new HttpConfig(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), List.of(), List.of()),
                        none(),
                        new ServerSentEvents(feed),
                        new HttpServerStatus());
                Browser browser = Browser.start(directory)) {
            InetSocketAddress address = waitFor("the page to be served", SOON)
                    .until(() -> api.address().orElse(null), notNullValue());
            for (String name : new TreeSet<>(states.root().keySet())) {
                Config state = states.getConfig(name);
                feed.publish(state);
                browser.open("http://127.0.0.1:" + address.getPort() + "/");
                List<String> says = state.getStringList("says");
                waitFor(name + " to say " + says, SOON).until(() -> {
                    String text = text(browser);
                    return says.stream().allMatch(text::contains);
                });
                assertThat(text(browser)).as(name).doesNotContain("rpc error", "undefined", "NaN", "[object");
                if (state.hasPath("commands")) {
                    assertThat(
                                    browser.evaluate(
                                            "[...document.querySelectorAll('.remedy code')].map(code => code.textContent).join('; ')"))
                            .as(name + " sets exactly the commands as code")
                            .isEqualTo(String.join("; ", state.getStringList("commands")));
                }
                assertThat(browser.evaluate("document.querySelectorAll('img').length"))
                        .as(name + " shows untrusted names as text")
                        .isEqualTo("0");
                for (int width : new int[] {390, 1440}) {
                    for (String scheme : List.of("light", "dark")) {
                        browser.emulate(width, scheme);
                        assertThat(browser.evaluate("document.documentElement.scrollWidth <= innerWidth"))
                                .as(name + " fits into " + width + " pixels")
                                .isEqualTo("true");
                        if (Boolean.getBoolean("holdfast.screenshots")) {
                            browser.screenshot(SCREENSHOTS.resolve(name + "-" + width + "-" + scheme + ".png"));
                        }
                    }
                }
            }
            browser.open("http://127.0.0.1:" + address.getPort() + "/runbooks#host-unreachable");
            waitFor("the runbook to be shown", SOON).until(() -> browser.text(":target"), equalTo("host-unreachable"));
            assertThat(browser.errors()).isEmpty();
        }
    }

    private static Config hundredServices() {
        return ConfigFactory.parseString(IntStream.range(0, 100)
                .mapToObj(i -> "{ name = stack%d_service%d, state = %s, running = %d, desired = 2, hosts = [cube0%d] }"
                        .formatted(i / 10, i % 10, i == 77 ? "degraded" : "running", i == 77 ? 1 : 2, 1 + i % 3))
                .collect(Collectors.joining(",", "hundred-services = [", "]")));
    }

    private static String text(Browser browser) {
        return browser.text("body").replace('\u00a0', ' ');
    }
}
