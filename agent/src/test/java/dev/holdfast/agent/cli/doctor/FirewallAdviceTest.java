package dev.holdfast.agent.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.findings.Finding;
import dev.holdfast.agent.findings.FindingCode;
import dev.holdfast.agent.findings.RootCauses;
import dev.holdfast.agent.monitoring.firewall.FirewallProbes;
import dev.holdfast.agent.monitoring.firewall.RequiredTraffic;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Tests the commands that {@link FirewallAdvice} suggests for firewalls that the end-to-end tests do not cover.
 */
class FirewallAdviceTest {
    /** Returns the remedy for a lost inbound overlay packet, given the output of each firewall command. */
    private static String remedyFor(Map<String, String> outputs) {
        RequiredTraffic overlay = RequiredTraffic.udp("packets", ClusterFacts.DEFAULT_OVERLAY_PORT);
        boolean inbound = true;
        boolean droppedBySender = false;
        FirewallProbes.LostPacket lost =
                new FirewallProbes.LostPacket(overlay, "b", "a", "10.0.0.61", inbound, droppedBySender);
        FirewallAdvice advice = new FirewallAdvice(command -> outputs.getOrDefault(command, ""));
        return String.join("\n", advice.toFinding(lost).remedy());
    }

    @Test
    void suggestsFirewalldRuleWithoutReload() {
        assertThat(remedyFor(Map.of("iptables -S INPUT", "-P INPUT ACCEPT\n", "nft list chains", """
                table inet firewalld {
                  chain filter_INPUT {
                    type filter hook input priority filter + 10; policy accept;
                  }
                }
                """)))
                .contains("source address=10.0.0.61 port port=4789 protocol=udp", "firewall-cmd --permanent")
                .doesNotContain("--reload");
    }

    @Test
    void recognizesFirewalldWithoutNftCommand() {
        assertThat(remedyFor(Map.of("firewall-cmd --state", "running\n"))).contains("firewall-cmd --permanent");
    }

    @Test
    void suggestsUfwRuleRestrictedToSender() {
        assertThat(remedyFor(Map.of(
                        "iptables -S INPUT",
                        "-P INPUT DROP\n-A INPUT -j ufw-before-input",
                        "ufw status",
                        "Status: active")))
                .startsWith(
                        "sudo ufw allow from 10.0.0.61 to any port 4789 proto udp   # repeat for every other Swarm node");
    }

    @ParameterizedTest
    @CsvSource({"4789, b, 1", "7946, b, 2", "4789, c, 2"})
    void explainsAnOverlayFaultOnlyWithOverlayPacketsOfTheSameHost(int port, String host, int rootCauses) {
        var lost =
                new FirewallProbes.LostPacket(RequiredTraffic.udp("packets", port), "b", "a", "10.0.0.61", true, false);
        Finding drops = new FirewallAdvice(_ -> "").toFinding(lost);
        Finding overlay = Finding.of(FindingCode.OVERLAY_PACKETS_LOST, host);

        assertThat(RootCauses.group(List.of(drops, overlay))).hasSize(rootCauses);
    }

    @Test
    void pointsToNetworkIfHostHasNoFirewall() {
        assertThat(remedyFor(Map.of())).contains("the switch or your cloud provider's firewall");
    }
}
