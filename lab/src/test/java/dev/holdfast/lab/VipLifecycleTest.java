package dev.holdfast.lab;

import static dev.holdfast.lab.Polling.LIMIT;
import static dev.holdfast.lab.Polling.waitFor;
import static dev.holdfast.lab.RouterPair.VIP_4;
import static dev.holdfast.lab.RouterPair.VIP_6;
import static dev.holdfast.lab.RouterPair.awaitLogged;
import static dev.holdfast.lab.RouterPair.logLength;
import static org.assertj.core.api.Assertions.assertThat;
import static org.hamcrest.Matchers.equalTo;

import com.fasterxml.jackson.databind.JsonNode;
import dev.holdfast.lab.RouterPair.Program;
import dev.holdfast.lab.RouterPair.Rival;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Tests how an agent maintains its VIPs: they expire if it dies, conflicts are reported, and a VIP that another program
 * removes is restored.
 */
@EndToEnd
@Isolated("restoring a VIP needs the kernel's network lock, which all labs share")
@Execution(ExecutionMode.CONCURRENT)
class VipLifecycleTest {
    @Test
    void vipOfKilledMasterExpires(Lab lab) {
        Host a = lab.host("a");
        List<VipWatch> watches = RouterPair.VIPS.stream().map(lab::watch).toList();
        AgentProcess agent = AgentProcess.start(a, RouterPair.holdfast(a, 200, Duration.ofSeconds(1)));
        RouterPair.VIPS.forEach(vip -> lab.awaitSoleOwner(a, vip, LIMIT));
        // Six advertisements outlast the VIP's lifetime, so the VIP would be gone if the agent did not renew it.
        double sent = agent.metric("holdfast_vrrp_advertisements_sent_total", "vrrp_instance", "VI_4");
        waitFor("six more advertisements")
                .until(() ->
                        agent.metric("holdfast_vrrp_advertisements_sent_total", "vrrp_instance", "VI_4") >= sent + 6);
        assertThat(watches).allSatisfy(watch -> assertThat(watch.ownerships()).hasSize(1));

        // The lifetime is Master_Down_Interval, rounded up.
        for (String vip : RouterPair.VIPS) {
            assertThat(a.exec("ip", "address", "show", "to", vip)).containsPattern("valid_lft [0-4]sec");
        }

        agent.process().kill();
        agent.process().awaitExit(LIMIT);

        waitFor("the VIPs to expire")
                .untilAsserted(() -> assertThat(a.addresses()).doesNotContainAnyElementsOf(RouterPair.VIPS));
    }

    @Test
    void isolatedMastersReportEachOtherWithRemedy(Lab lab) {
        RouterPair routers = RouterPair.start(lab, Program.HOLDFAST, Program.HOLDFAST);
        List<Rival> both = List.of(routers.first(), routers.second());
        int firstLogStart = logLength(routers.first());
        int secondLogStart = logLength(routers.second());
        for (Rival rival : both) {
            assertThat(conflicts(rival)).isEmpty();
            Firewall.drop(rival.host(), Firewall.Direction.INPUT);
        }
        routers.awaitOwners(routers.both());
        for (Rival rival : both) {
            Rival other = rival == routers.first() ? routers.second() : routers.first();
            String mac = other.host().mac();
            int logStart = rival == routers.first() ? firstLogStart : secondLogStart;
            String advice = " is also in use by " + mac
                    + " while this host is MASTER; check for a firewall that drops IP protocol 112 \\(VRRP\\)";
            awaitLogged(rival, logStart, "WARN +\\(VI_4\\) VIP conflict: 10\\.77\\.0\\.100" + advice);
            awaitLogged(rival, logStart, "WARN +\\(VI_6\\) VIP conflict: fd00:77::100" + advice);
            // The agent caches its pages for up to half a second.
            waitFor("the conflicts in the status").until(() -> conflicts(rival).size(), equalTo(2));
            assertThat(conflicts(rival))
                    .allSatisfy(conflict ->
                            assertThat(conflict.path("mac").asText()).isEqualTo(mac))
                    .extracting(conflict -> conflict.path("address").asText())
                    .containsExactlyInAnyOrder(VIP_4, VIP_6);
            assertThat(rival.agent().command("status", "localhost")).contains("vip-conflict", mac, "protocol 112");
            assertThat(rival.agent().metric("holdfast_vrrp_conflicting_vips", "vrrp_instance", "VI_4"))
                    .isOne();
            assertThat(rival.agent().metric("holdfast_vrrp_vip_conflicts_total", "vrrp_instance", "VI_4"))
                    .isOne();
        }

        Instant restored = Instant.now();
        both.forEach(rival -> Firewall.open(rival.host()));
        routers.assertStableSince(restored);
        awaitLogged(routers.second(), secondLogStart, "\\(VI_4\\) VIP conflict resolved");
        awaitLogged(routers.first(), firstLogStart, "\\(VI_4\\) VIP conflict resolved");
        awaitLogged(routers.first(), firstLogStart, "\\(VI_6\\) VIP conflict resolved");
        for (Rival rival : both) {
            waitFor("the conflicts in the status").until(() -> conflicts(rival), equalTo(List.of()));
            waitFor("the conflicts in the metrics")
                    .until(() -> rival.agent().metric("holdfast_vrrp_conflicting_vips"), equalTo(0.0));
        }
        routers.stop();
    }

    private static List<JsonNode> conflicts(Rival rival) {
        return rival.agent()
                .status()
                .path("instances")
                .valueStream()
                .flatMap(instance -> instance.path("vipConflicts").valueStream())
                .toList();
    }

    @Test
    void restoresRepeatedlyRemovedVipAndNamesRemover(Lab lab) throws IOException {
        RouterPair routers = RouterPair.start(lab, Program.HOLDFAST, Program.HOLDFAST);
        Rival owner = routers.first();
        Host host = owner.host();
        // Like a network manager, the program that removes the VIP must keep running, so ip reads its commands from a
        // FIFO.
        Path commands = host.directory().resolve("commands");
        host.exec("mkfifo", commands.toString());
        LabProcess remover = host.start("remover", "ip", "-force", "-batch", commands.toString());
        int logStart = logLength(owner);
        // Take a baseline, because a stall of the machine during startup may already have caused an election.
        double elections =
                owner.agent().metric("holdfast_vrrp_transitions_total", "vrrp_instance", "VI_4", "to", "MASTER");
        Instant injectedAt = Instant.now();
        try (Writer writer = Files.newBufferedWriter(commands)) {
            for (int i = 0; i < 6; i++) {
                writer.write("addr del " + VIP_4 + "/24 dev eth0\n");
                writer.flush();
                int round = i;
                waitFor("the VIP to be restored")
                        .until(() -> routers.ownerships(VIP_4).size() > round + 1 && host.holds(VIP_4));
            }
            awaitLogged(
                    owner,
                    logStart,
                    "\\(VI_4\\) 10\\.77\\.0\\.100/24 disappeared from eth0 while MASTER, removed by ip \\(process "
                            + remover.pid() + "\\); restored$");
            awaitLogged(owner, logStart, "it keeps disappearing, and is now restored once per second");
        }
        routers.assertUnmovedSince(injectedAt);
        routers.awaitOwners(Set.of(owner));
        assertThat(owner.agent().metric("holdfast_vrrp_transitions_total", "vrrp_instance", "VI_4", "to", "MASTER"))
                .isEqualTo(elections);
        routers.assertStableSince(injectedAt);
        routers.stop();
    }
}
