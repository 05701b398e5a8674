package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.lab.Router.Mode;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** Tests that the agent reports faults of its host or network clearly, and keeps running where it can. */
@EndToEnd
@Execution(ExecutionMode.CONCURRENT)
class HostFaultsTest {
    @Test
    void toleratesInterfaceThatAppearsLateAndVanishes(Lab lab) {
        Host a = lab.host("a");
        AgentProcess agent = AgentProcess.start(
                a, Router.of(Mode.V3_FAST, 200).holdfast(a).replace("interface = eth0", "interface = eth9"));
        agent.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        assertThat(agent.process()
                        .awaitLine("(VI_1) Entering FAULT STATE", LIMIT)
                        .text())
                .contains("eth9");

        Link late = a.attach("eth9", "10.77.0.55/24");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agent.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);

        late.remove();
        agent.awaitVrrpState(Router.INSTANCE, "FAULT", LIMIT);
        assertThat(agent.process().isAlive()).isTrue();

        a.attach("eth9", "10.77.0.55/24");
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agent.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);
    }

    @Test
    void countsAndRejectsRandomAndTruncatedPackets(Lab lab) {
        Host a = lab.host("a");
        Host stranger = lab.host("stranger");
        VipWatch watch = lab.watch(Router.VIP);
        AgentProcess agent = AgentProcess.start(a, Router.of(Mode.V2_PASS, 200).holdfast(a));
        lab.awaitSoleOwner(a, Router.VIP, LIMIT);
        agent.awaitVrrpState(Router.INSTANCE, "MASTER", LIMIT);

        Random random = new Random(20260101);
        int packets = 2_000;
        try (RawVrrp raw = RawVrrp.open(stranger)) {
            for (int i = 0; i < packets; i++) {
                byte[] packet = new byte[random.nextInt(64)];
                random.nextBytes(packet);
                if (packet.length > 1 && random.nextBoolean()) {
                    // Let half of the packets pass the first checks, so that they exercise the later ones.
                    packet[0] = 0x21;
                    packet[1] = 51;
                }
                raw.send(packet, random.nextInt(4) == 0 ? 64 : 255);
            }
        }
        // Packets with an unknown virtual router ID belong to no instance, and are counted separately.
        waitFor("rejections to be counted")
                .until(() -> agent.metric("holdfast_vrrp_rejected_total")
                                + agent.metric("holdfast_vrrp_unmatched_packets_total")
                        >= packets * 0.95);
        for (String reason : List.of("ttl", "version", "type", "length")) {
            assertThat(agent.metric("holdfast_vrrp_rejected_total", "reason", reason))
                    .as(reason)
                    .isPositive();
        }
        for (String reason : List.of("truncated", "unknown_vrid")) {
            assertThat(agent.metric("holdfast_vrrp_unmatched_packets_total", "reason", reason))
                    .as(reason)
                    .isPositive();
        }
        assertThat(agent.vrrpState(Router.INSTANCE)).isEqualTo("MASTER");
        assertThat(watch.ownerships()).hasSize(1);
        assertThat(agent.log().lines().count())
                .as("rejections do not flood the log")
                .isLessThan(300);
        assertThat(agent.log()).doesNotContain("1161");
    }

    @Test
    void namesMissingPrivileges(Lab lab) {
        Host a = lab.host("a");
        a.write("holdfast.conf", Router.of(Mode.V3_FAST, 200).holdfast(a));
        LabProcess unprivileged = a.start(
                "unprivileged",
                "setpriv",
                // Keep read access, because the repository may be in a private home directory.
                "--bounding-set=-all,+dac_read_search",
                "--inh-caps=-all",
                AgentProcess.executable().toString(),
                "run",
                "-c",
                a.directory().resolve("holdfast.conf").toString(),
                "--run-dir",
                a.directory().resolve("run").toString(),
                "--state-dir",
                a.directory().resolve("state").toString());
        assertThat(unprivileged.awaitExit(LIMIT)).isOne();
        assertThat(unprivileged.log()).contains("CAP_NET_RAW").doesNotContain("\tat ");
    }

    @Test
    void namesMissingConfigurationFile(Lab lab) {
        Host a = lab.host("a");
        LabProcess process =
                a.start("missing", AgentProcess.executable().toString(), "run", "-c", a.directory() + "/nowhere.conf");
        assertThat(process.awaitExit(LIMIT)).isEqualTo(3);
        assertThat(process.log()).contains("nowhere.conf").doesNotContain("\tat ");
    }

    @Test
    void rejectsInvalidConfigurationWithAllFaults(Lab lab) {
        Host a = lab.host("a");
        AgentProcess agent = AgentProcess.launch(
                a,
                Router.of(Mode.V3_FAST, 200)
                        .holdfast(a)
                        .replace("priority = 200", "priority = 0")
                        .replace("virtual-router-id = 51", "virtual-router-id = 300"));
        assertThat(agent.process().awaitExit(LIMIT)).isEqualTo(3);
        assertThat(agent.log()).contains("priority", "virtual-router-id", "300", "1..255", "holdfast.conf");
        assertThat(a.holds(Router.VIP)).isFalse();
    }
}
