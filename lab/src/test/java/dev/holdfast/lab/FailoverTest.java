package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.holdsFor;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import dev.holdfast.lab.Router.Mode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests failover in several protocol modes, with keepalived on either side. The benchmarks measure its speed.
 */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class FailoverTest {
    private static final int HIGH = 200;
    private static final int LOW = 100;

    enum Program {
        HOLDFAST,
        KEEPALIVED
    }

    @ParameterizedTest(name = "{0}: {1} is cut off, {2} takes over and gives back")
    // RealPeersTest and the engine's KeepalivedInteropTest cover the other combinations.
    @CsvSource({
        "V2_MULTICAST, HOLDFAST, HOLDFAST",
        "V2_PASS, HOLDFAST, KEEPALIVED",
        "V2_UNICAST, HOLDFAST, KEEPALIVED",
        "V2_UNICAST, KEEPALIVED, HOLDFAST",
        "V3_FAST, KEEPALIVED, HOLDFAST"
    })
    void backupTakesOverAndGivesBack(Mode mode, Program first, Program second, Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host client = lab.host("client");
        Sniffer sniffer = lab.sniff();
        VipWatch watch = lab.watch(Router.VIP);
        run(first, a, Router.of(mode, HIGH, b));
        run(second, b, Router.of(mode, LOW, a));

        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        waitFor("the first advertisement from a")
                .until(() -> sniffer.lastAdvertisementOf(a).isPresent());
        assertThat(client.succeeds("ping", "-c1", "-W2", Router.VIP)).isTrue();
        assertThat(client.neighbor(Router.VIP)).contains(a.mac());
        // With unicast, the advertisements of b only reach the wire if b has resolved a's address before the cut.
        assertThat(b.succeeds("ping", "-c1", "-W2", a.address())).isTrue();

        Instant cut = Instant.now();
        a.link().cut();
        Instant taken = watch.awaitTakenBy(b, cut, LIMIT);
        waitFor("the client to send to b").until(() -> client.neighbor(Router.VIP), equalTo(Optional.of(b.mac())));

        // Once the sniffer has recorded b's first advertisement, it has recorded all earlier packets too.
        waitFor("the first advertisement from b")
                .until(() -> sniffer.lastAdvertisementOf(b).isPresent());
        Instant lastHeard = sniffer.lastAdvertisementOf(a).orElseThrow().at();
        Duration masterDown = Duration.ofMillis(mode.masterDownMillis(LOW));
        assertThat(Duration.between(lastHeard, taken))
                .as("from the last advertisement heard to the failover")
                .isGreaterThan(masterDown.minusMillis(20));
        assertThat(lab.ownersOf(Router.VIP)).as("a is cut off and cannot know").containsExactly(a, b);

        a.link().restore();
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        if (first == Program.HOLDFAST && second == Program.HOLDFAST) {
            // A MASTER that never heard its rival has no reason to announce the VIP again. Holdfast therefore sends a
            // last advertisement when it yields. keepalived only does so with higher_prio_send_advert, and otherwise
            // clients have to wait until their ARP entries expire.
            waitFor("the client to send to a").until(() -> client.neighbor(Router.VIP), equalTo(Optional.of(a.mac())));
        }
        if (second == Program.HOLDFAST) {
            assertThat(sniffer.arps().stream()
                            .filter(arp -> arp.isGratuitous()
                                    && arp.sourceMac().equals(b.mac())
                                    && arp.senderIp().equals(Router.VIP))
                            .map(Sniffer.Arp::reply))
                    .as("both forms of gratuitous ARP")
                    .contains(true, false);
        }
    }

    @Test
    void clientFindsMasterAfterRepairInEitherAdvertisementOrder(Lab lab) {
        Host a = lab.host("a");
        Host b = lab.host("b");
        Host client = lab.host("client");
        run(Program.HOLDFAST, a, Router.of(Mode.V3_FAST, HIGH));
        run(Program.HOLDFAST, b, Router.of(Mode.V3_FAST, LOW));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        // The client never asks again who has the VIP, so only a gratuitous ARP can redirect it.
        client.exec(
                "sysctl",
                "-w",
                "net.ipv4.neigh.eth0.base_reachable_time_ms=3600000",
                "net.ipv4.neigh.eth0.delay_first_probe_time=3600");
        Probe probe = new Probe(client, Router.VIP, List.of(a, b));
        lab.closeWithLab(probe);

        Random random = new Random(1);
        for (int round = 0; round < 6; round++) {
            a.link().cut();
            waitFor("answers from b").until(() -> probe.currentResponder(), equalTo(Optional.of("b")));
            // Both sides advertise every 100 ms, so a random delay varies whose advertisement gets through first.
            Duration anyPhase = Duration.ofMillis(100 + random.nextInt(100));
            holdsFor("b owns the VIP", anyPhase, () -> b.holds(Router.VIP));
            a.link().restore();
            waitFor("answers from a in round " + round).until(probe::currentResponder, equalTo(Optional.of("a")));
        }
    }

    private static void run(Program program, Host host, Router router) {
        switch (program) {
            case HOLDFAST -> AgentProcess.start(host, router.holdfast(host));
            case KEEPALIVED -> Keepalived.start(host, router.keepalived(host));
        }
    }
}
