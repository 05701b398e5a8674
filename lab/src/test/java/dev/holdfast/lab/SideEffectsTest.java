package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.notNullValue;

import dev.holdfast.lab.Router.Mode;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests conflicts between a VIP and the host's other network settings. In each case, doctor must name the cause, and
 * its recommended action must work.
 */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class SideEffectsTest {
    private static Optional<String> remedy(Host host, String config, String code) {
        Path file = host.write("doctor.conf", config);
        return host.run(
                        AgentProcess.executable().toString(),
                        "doctor",
                        "-c",
                        file.toString(),
                        "--run-dir",
                        host.directory().resolve("run").toString())
                .out()
                .lines()
                .dropWhile(line -> !line.endsWith("[" + code + "]"))
                // The title and the detail come first.
                .skip(2)
                .findFirst();
    }

    @Tag("soak")
    @ParameterizedTest
    @CsvSource({"V3_FAST, false", "V2_UNICAST, false", "V2_MULTICAST, true"})
    void detectsAndFixesNatOfAdvertisements(Mode mode, boolean signed, Lab lab) {
        String key = signed ? "authentication.keys.1.secret = " + "k".repeat(32) : "";
        Host a = lab.host("a");
        Host b = lab.host("b");
        List.of(a, b)
                .forEach(host -> host.exec(
                        "sh", "-c", "iptables -t nat -A POSTROUTING -o eth0 -j SNAT --to-source " + Router.VIP));
        String config = Router.of(mode, 100, a).holdfast(b, key, "");
        AgentProcess.start(a, Router.of(mode, 200, b).holdfast(a, key, ""));
        AgentProcess.start(b, config);
        waitFor("two owners").until(() -> a.holds(Router.VIP) && b.holds(Router.VIP));

        String remedy = waitFor("doctor to name NAT")
                .until(() -> remedy(b, config, "advertisements-rewritten").orElse(null), notNullValue());
        List.of(a, b).forEach(host -> host.exec("sh", "-c", remedy.replace("sudo ", "")));

        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
    }

    @Test
    void detectsAndFixesVipAsSource(Lab lab) {
        Host a = lab.host("a");
        String config = Router.tolerant(Mode.V3_FAST, 100).holdfast(a);
        AgentProcess.start(a, config);
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        a.exec(
                "sh",
                "-ec",
                "ip addr add 10.78.0.1/24 dev eth0; ip addr del $0 dev eth0; ip addr add $0 dev eth0",
                a.address() + "/24");
        assertThat(a.run("ip", "route", "get", "10.77.0.99").out()).contains("src " + Router.VIP + " ");

        a.exec("sh", "-c", remedy(a, config, "vip-is-source").orElseThrow().replace("sudo ", ""));

        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        assertThat(a.run("ip", "route", "get", "10.77.0.99").out()).contains("src " + a.address() + " ");
        assertThat(remedy(a, config, "vip-is-source")).isEmpty();
    }

    @Test
    void runsMasterHooksAgainForRouteThatWasDeletedWithVip(Lab lab) {
        Host a = lab.host("a");
        Path hook =
                a.writeScript("route.sh", "#!/bin/sh\nip route replace 192.0.2.0/24 dev eth0 src " + Router.VIP + "\n");
        AgentProcess.start(a, Router.tolerant(Mode.V3_FAST, 100).holdfast(a, "notify.master = [\"" + hook + "\"]", ""));
        for (int i = 0; i < 3; i++) {
            if (i > 0) {
                a.exec("ip", "addr", "del", Router.VIP + "/24", "dev", "eth0");
            }
            waitFor("the hook's route").until(() -> a.exec("ip", "route").contains("192.0.2.0/24"));
        }
    }

    @Test
    void warnsAboutLifetimeIfVipIsGatewaysOnlyAddress(Lab lab) {
        Host a = lab.host("a");
        Router router = Router.of(Mode.V3_IPV6, 100);
        String code = "vip-lifetime-advertised";

        assertThat(remedy(a, router.holdfast(a), code).orElseThrow()).contains("vip-lifetime = off");
        assertThat(remedy(a, router.holdfast(a, "vip-lifetime = off", ""), code))
                .isEmpty();
        Router.giveIpv6(a);
        assertThat(remedy(a, router.holdfast(a), code)).isEmpty();
    }
}
