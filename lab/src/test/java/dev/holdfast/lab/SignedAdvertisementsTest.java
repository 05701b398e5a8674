package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.holdfast.lab.Router.Mode;
import java.time.Duration;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests advertisements that are signed with an HMAC. Those without a valid signature must be rejected and have no
 * effect.
 */
@EndToEnd
@Order(4)
class SignedAdvertisementsTest {
    private static final String ONE = "hex:" + "01".repeat(32);
    private static final String TWO = "a second key of more than 32 bytes of text";
    private static final Pattern VERSION = Pattern.compile("v(\\d+)\\.(\\d+)\\.(\\d+)");

    private static AgentProcess agent(Host host, Mode mode, int priority, String authentication) {
        return AgentProcess.start(host, config(host, mode, priority, authentication));
    }

    private static String config(Host host, Mode mode, int priority, String authentication) {
        return Router.tolerant(mode, priority).holdfast(host, "authentication { " + authentication + " }", "");
    }

    private static String key(int id, String secret) {
        return "keys { %d { secret = \"%s\" } }".formatted(id, secret);
    }

    private static void awaitRefused(AgentProcess agent, String reason) {
        waitFor(reason + " on " + agent.host())
                .until(() -> agent.metric("holdfast_vrrp_rejected_total", "reason", reason) > 0);
    }

    @Test
    void strangersAndForgersCannotTakeVip(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        AgentProcess master = agent(a, Mode.V3_FAST, 200, key(1, ONE));
        AgentProcess backup = agent(b, Mode.V3_FAST, 100, key(1, ONE));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        backup.awaitVrrpState("VI_1", "BACKUP", LIMIT);

        Host stranger = lab.host("stranger");
        Keepalived.launch(stranger, Router.of(Mode.V3_FAST, 254).keepalived(stranger));
        awaitRefused(master, "hmac_missing");
        awaitRefused(backup, "hmac_missing");
        Host forger = lab.host("forger");
        agent(forger, Mode.V3_FAST, 254, key(1, TWO));
        awaitRefused(master, "hmac_bad");
        awaitRefused(backup, "hmac_bad");

        master.awaitVrrpState("VI_1", "MASTER", LIMIT);
        backup.awaitVrrpState("VI_1", "BACKUP", LIMIT);
        assertThat(master.metric("holdfast_vrrp_transitions_total", "to", "MASTER"))
                .isEqualTo(1);
        assertThat(backup.metric("holdfast_vrrp_transitions_total", "to", "MASTER"))
                .isZero();
        for (AgentProcess agent : List.of(master, backup)) {
            assertThat(agent.log() + agent.status() + agent.stateFile() + agent.command("status", "localhost"))
                    .doesNotContain(ONE, ONE.substring(4), TWO);
        }
    }

    @Test
    void introducesAndReplacesSecretWithoutTransition(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        AgentProcess master = agent(a, Mode.V3_FAST, 200, "type = none");
        AgentProcess backup = agent(b, Mode.V3_FAST, 100, "type = none");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        backup.awaitVrrpState("VI_1", "BACKUP", LIMIT);
        double before = backup.metric("holdfast_vrrp_transitions_total");

        String both = "keys { 1 { secret = \"%s\" }, 2 { secret = \"%s\" } }".formatted(ONE, TWO);
        for (String step : List.of(
                key(1, ONE) + ", mode = receive-only",
                key(1, ONE) + ", mode = permissive",
                key(1, ONE),
                both + ", active-key = 1",
                both + ", active-key = 2",
                key(2, TWO))) {
            // Each step is compatible with the previous one, so the order in which the hosts reload does not matter.
            backup.reload(config(b, Mode.V3_FAST, 100, step));
            master.reload(config(a, Mode.V3_FAST, 200, step));
            awaitHeard(backup, 5);
        }

        assertThat(backup.metric("holdfast_vrrp_transitions_total")).isEqualTo(before);
        master.awaitVrrpState("VI_1", "MASTER", LIMIT);
        assertThat(backup.metric("holdfast_vrrp_rejected_total")).isZero();
    }

    /** A Raspberry Pi has no real-time clock, so its time is in the past until NTP has corrected it. */
    @Test
    void hostWithLateClockDoesNotBecomeSecondMaster(Lab lab) {
        assumeTrue(FakeClock.library().isPresent(), "the package faketime is missing");
        Host a = lab.host("a");
        Host b = lab.host("b");
        AgentProcess first = agent(a, Mode.V3_FAST, 200, key(1, ONE));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        AgentProcess.LaunchOptions past = FakeClock.around(b);
        FakeClock.set(b, Duration.ofHours(-1));
        AgentProcess second = AgentProcess.start(b, config(b, Mode.V3_FAST, 100, key(1, ONE)), past);
        second.awaitVrrpState("VI_1", "BACKUP", LIMIT);
        awaitHeard(second, 20);

        assertThat(second.command("status", "localhost"))
                .containsPattern("advertisements show that .* is 3(599|600) s ahead of this host's");
        assertThat(second.log()).containsPattern("hmac_stale: the clock of .* is 3(599|600) s ahead of this host's");

        first.terminate();
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
        first.restart();
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        FakeClock.set(b, Duration.ZERO);
        awaitHeard(second, 20);

        assertThat(second.command("status", "localhost")).doesNotContain("clock-skew");
        assertThat(second.metric("holdfast_vrrp_transitions_total", "to", "MASTER"))
                .isEqualTo(1);
        assertThat(first.metric("holdfast_vrrp_transitions_total", "to", "MASTER"))
                .isEqualTo(1);
    }

    private static void awaitHeard(AgentProcess agent, int advertisements) {
        double before = agent.metric("holdfast_vrrp_advertisements_received_total");
        waitFor(advertisements + " advertisements on " + agent.host())
                .until(() -> agent.metric("holdfast_vrrp_advertisements_received_total") >= before + advertisements);
    }

    @ParameterizedTest
    @EnumSource(names = {"V2_MULTICAST", "V2_UNICAST", "V3_FAST"})
    void exchangesSignedAdvertisementsWithKeepalived(Mode mode, Lab lab) {
        assumeTrue(keepalivedSigns(), "only keepalived 2.4.2 and later can sign, this is " + Keepalived.version());
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host c = lab.host("c");
        // The backups take over half a second apart, so that a busy machine does not change their order.
        String keepalivedConf = new Router(mode, 150, List.of(a, c), 1000)
                .keepalived(b)
                .replace(
                        "virtual_ipaddress {",
                        "auth_hmac {\n key 3 %s\n active_key 3\n }\n virtual_ipaddress {".formatted(ONE));
        AgentProcess first = AgentProcess.start(
                a,
                new Router(mode, 200, List.of(b, c), 1000).holdfast(a, "authentication { " + key(3, ONE) + " }", ""));
        Keepalived.start(b, keepalivedConf);
        AgentProcess last = AgentProcess.start(
                c, new Router(mode, 20, List.of(a, b), 1000).holdfast(c, "authentication { " + key(3, ONE) + " }", ""));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        last.awaitVrrpState("VI_1", "BACKUP", LIMIT);

        first.terminate();
        lab.awaitSoleOwner(b, Router.VIP, LIMIT);
        double heard = last.metric("holdfast_vrrp_advertisements_received_total");
        waitFor("advertisements from keepalived")
                .until(() -> last.metric("holdfast_vrrp_advertisements_received_total") > heard + 2);

        assertThat(last.metric("holdfast_vrrp_rejected_total")).isZero();
        assertThat(last.metric("holdfast_vrrp_transitions_total", "to", "MASTER"))
                .isZero();
        assertThat(lab.ownersOf(Router.VIP)).containsExactly(b);
    }

    private static boolean keepalivedSigns() {
        MatchResult version =
                VERSION.matcher(Keepalived.version()).results().findFirst().orElseThrow();
        int number = Integer.parseInt(version.group(1)) * 10_000
                + Integer.parseInt(version.group(2)) * 100
                + Integer.parseInt(version.group(3));
        return number >= 20_402;
    }
}
