package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Router.Mode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the status page in a real browser. */
@EndToEnd
@Tag("browser")
class StatusPageTest {
    private static final Duration SOON = Duration.ofSeconds(60);
    private static final String EVIL = LyingAgent.EVIL;

    private static void awaitText(Browser browser, String selector, String... parts) {
        waitFor(selector + " to say " + String.join(", ", parts) + "; it says: " + browser.text(selector), SOON)
                .until(() -> {
                    String text = browser.text(selector);
                    return Stream.of(parts).allMatch(text::contains);
                });
    }

    /**
     * If the page was opened through the VIP, its event stream still points at the failed host after a failover, and
     * the browser gets no error.
     */
    @ParameterizedTest
    @Tag("soak")
    @EnumSource(names = {"V2_MULTICAST", "V3_FAST"})
    void reconnectsThroughVipAfterFailover(Mode mode, Lab lab) throws Exception {

        Host a = lab.host("a");
        Host b = lab.host("b");
        Host viewer = lab.host("viewer");
        AgentProcess agentA = AgentProcess.start(a, Router.of(mode, 200).holdfast(a));
        AgentProcess.start(b, Router.of(mode, 100).holdfast(b));
        agentA.awaitVrrpState(Router.INSTANCE, "MASTER", SOON);
        Browser browser = Browser.start(viewer);
        lab.closeWithLab(browser);
        browser.open("http://" + Router.VIP + ":9651/");
        awaitText(browser, "#self", "on a");
        awaitText(browser, "#live", "Live");

        VipWatch watch = lab.watch(Router.VIP);
        Instant cut = Instant.now();
        a.link().cut();
        watch.awaitTakenBy(b, cut, SOON);
        waitFor("the page to be live from b", SOON)
                .until(() -> browser.text("#self").startsWith("on b")
                        && browser.text("#live").equals("Live"));
    }

    @Test
    void showsFailoverLiveFromAnyHostAndEscapesNames(Lab lab) throws Exception {

        Host a = lab.host("a");
        Host b = lab.host("b");
        Host c = lab.host("c");
        Host viewer = lab.host("viewer");
        AgentProcess agentA =
                AgentProcess.start(a, Router.of(Mode.V3_UNICAST, 200, b, c).holdfast(a) + AgentCluster.sameSecret(a));
        AgentProcess agentB = AgentProcess.start(
                b,
                Router.of(Mode.V3_UNICAST, 100, a, c).holdfast(b, "track { scripts = [spare] }", """
                    scripts.spare { command = ["/usr/bin/false"], interval = 1s, timeout = 1s, rise = 1, fall = 1, weight = -20 }
                    """)
                        + AgentCluster.sameSecret(b));
        LyingAgent.start(c, a.read("peers").strip(), List.of(a, b), "cluster", List.of("node"));
        agentA.awaitVrrpState(Router.INSTANCE, "MASTER", SOON);
        Browser browser = Browser.start(viewer);
        lab.closeWithLab(browser);
        browser.emulate(1280, "light");
        browser.open("http://" + b.address() + ":9651/");

        awaitText(browser, "#said", "VIP owner: a");
        awaitText(browser, "#overview", "VIP 10.77.0.100", "Next in line: b");
        awaitText(browser, "#hosts", "80 (100 \u2212 20)", "Script spare is down");
        awaitText(browser, "#live", "Live");
        awaitText(browser, "#hosts", EVIL);
        awaitText(browser, "#timeline", EVIL);
        assertThat(browser.evaluate("document.querySelectorAll('img').length")).isEqualTo("0");
        assertThat(browser.evaluate("window.evil")).isEqualTo("undefined");

        // The open page must update without a reload.
        a.link().cut();
        awaitText(browser, "#said", "VIP owner: b");
        awaitText(browser, "#timeline", "10.77.0.100 failed over from a to b in 0.");
        awaitText(browser, "#timeline", "a is down");
        browser.emulate(390, "dark");
        assertThat(browser.evaluate("document.documentElement.scrollWidth <= innerWidth"))
                .as("nothing is cut off at a phone's width")
                .isEqualTo("true");
        a.link().restore();
        awaitText(browser, "#said", "VIP owner: a");

        // The page must also reconnect by itself when the agent that serves it restarts.
        assertThat(agentB.terminate()).isZero();
        awaitText(browser, "#lost", "Connection lost at");
        agentB.restart();
        awaitText(browser, "#said", "VIP owner: a");
        waitFor("the page to be live again", SOON).until(() -> browser.text("#live"), equalTo("Live"));
        assertThat(browser.errors()).isEmpty();
    }
}
