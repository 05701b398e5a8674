package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;
import static org.hamcrest.Matchers.notNullValue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests the lab itself with two keepalived routers, so that its measurements of Holdfast can be trusted. */
@EndToEnd
class LabTest {
    private static final String VIP = "10.77.0.100";
    private static final Duration SOON = Polling.LIMIT;

    private static String keepalived(int priority) {
        return """
                vrrp_instance VI_1 {
                    state BACKUP
                    interface eth0
                    virtual_router_id 51
                    priority %d
                    advert_int 0.1
                    version 3
                    virtual_ipaddress {
                        %s/24
                    }
                }
                """.formatted(priority, VIP);
    }

    @Test
    void measuresFailoverAndFailback(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host client = lab.host("client");
        Sniffer sniffer = lab.sniff();
        VipWatch watch = lab.watch(VIP);
        Keepalived.start(a, keepalived(200));
        Keepalived.start(b, keepalived(100));
        lab.awaitSoleOwner(a, VIP, SOON);
        Probe probe = new Probe(client, VIP, List.of(a, b));
        lab.closeWithLab(probe);
        waitFor("answers from a", SOON).until(() -> probe.currentResponder(), equalTo(Optional.of("a")));

        Instant beforeCut = Instant.now();
        Instant cut = a.link().cut();
        Instant taken = watch.awaitTakenBy(b, beforeCut, SOON);
        // On a busy machine, a stall of the probe itself can be the longest gap.
        Probe.Gap gap = waitFor("answers from b", SOON)
                .until(
                        () -> probe.gapsSince(beforeCut).stream()
                                .filter(each -> each.after().equals(Optional.of("b")))
                                .findFirst()
                                .orElse(null),
                        notNullValue());
        Instant answered = Instant.now();
        assertThat(client.neighbor(VIP)).contains(b.mac());
        assertThat(lab.ownersOf(VIP)).containsExactly(a, b);

        // The failover time depends on the machine, but all instruments must agree with each other.
        Instant announced = waitFor("b to announce the VIP", SOON)
                .until(() -> firstArp(sniffer, b, beforeCut).orElse(null), notNullValue());
        Instant lastAdvertisement = sniffer.lastAdvertisementOf(a).orElseThrow().at();
        assertThat(Duration.between(lastAdvertisement, taken))
                .as("Master_Down_Interval: three intervals and a skew")
                .isGreaterThan(Duration.ofMillis(300));
        assertThat(gap.before()).contains("a");
        assertThat(probe.longestGapSince(beforeCut).length())
                .as("nobody answers between the cut and b's announcement")
                .isGreaterThanOrEqualTo(Duration.between(cut, announced));
        assertThat(gap.from()).as("the last probe that a answered").isBeforeOrEqualTo(cut);
        assertThat(gap.to()).as("the first probe that b answered").isBetween(announced, answered);

        Instant restored = a.link().restore();
        lab.awaitSoleOwner(a, VIP, SOON);
        Duration overlap = watch.longestOverlapSince(restored);
        Instant heard = waitFor("an advertisement from a after the repair", SOON)
                .until(
                        () -> sniffer.advertisements().stream()
                                .filter(advertisement -> advertisement.source().equals(a.address())
                                        && advertisement.at().isAfter(restored))
                                .map(Sniffer.Advertisement::at)
                                .findFirst()
                                .orElse(null),
                        notNullValue());
        assertThat(overlap)
                .as("b owns the VIP until it hears a")
                .isGreaterThanOrEqualTo(Duration.between(restored, heard));
        assertThat(sniffer.arps())
                .anySatisfy(
                        arp -> assertThat(arp.isGratuitous() && arp.sourceMac().equals(b.mac()))
                                .isTrue());
    }

    private static Optional<Instant> firstArp(Sniffer sniffer, Host host, Instant after) {
        String mac = host.mac();
        return sniffer.arps().stream()
                .filter(arp -> arp.sourceMac().equals(mac) && arp.senderIp().equals(VIP))
                .map(Sniffer.Arp::at)
                .filter(at -> at.isAfter(after))
                .findFirst();
    }

    @Test
    void leavesNothingBehind() throws IOException {
        Lab lab = Lab.create();
        Host a = lab.host("a");
        LabProcess process = a.start("sleeper", "sh", "-c", "sleep 1000 & sleep 1000");
        lab.close();
        // The process is dead, but the JVM may only notice a moment later.
        process.awaitExit(SOON);
        assertThat(lab.directory()).doesNotExist();
        try (var namespaces = Files.list(Path.of("/run/netns"))) {
            assertThat(namespaces.map(path -> path.getFileName().toString()))
                    .noneMatch(name -> name.startsWith("hf-" + lab.id()));
        }
        lab.close();
    }

    @Test
    void removesLeftoversOfDeadLabsOnly(Lab living) throws IOException {
        Host host = living.host("a");
        Path dead = Files.createDirectory(living.directory().resolveSibling("holdfast-lab-dead" + living.id()));
        // A live process ID with a different start time simulates an ID that has been reused.
        Files.writeString(dead.resolve("owner"), ProcessHandle.current().pid() + " 1 test\n");
        Lab.create().close();
        assertThat(dead).doesNotExist();
        assertThat(host.exec("ip", "-br", "addr")).contains(host.address());
    }

    @Test
    void distinguishesSilentCutFromCarrierLoss(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        assertThat(a.succeeds("ping", "-c1", "-W1", b.address())).isTrue();
        a.link().cut();
        assertThat(a.exec("cat", "/proc/net/dev")).contains("eth0");
        assertThat(a.exec("ip", "link", "show", "eth0")).contains("LOWER_UP");
        assertThat(a.succeeds("ping", "-c1", "-W1", b.address())).isFalse();
        a.link().restore();
        assertThat(a.succeeds("ping", "-c1", "-W1", b.address())).isTrue();
        a.link().unplug();
        assertThat(a.exec("ip", "link", "show", "eth0")).contains("NO-CARRIER");
        a.link().plug();
        assertThat(a.succeeds("ping", "-c3", "-W1", b.address())).isTrue();
    }
}
