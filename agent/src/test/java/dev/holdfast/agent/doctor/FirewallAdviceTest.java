package dev.holdfast.agent.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** The firewalls that lab hosts do not have. */
class FirewallAdviceTest {
    private static String fix(Map<String, String> outputs) {
        RequiredTraffic overlay = new RequiredTraffic("packets", 17, 4789, "");
        return new FirewallAdvice(command -> outputs.getOrDefault(command, ""))
                .problem(new FirewallProbes.Lost(overlay, "b", "a", "10.0.0.61", true, false)).remedy().stream()
                        .collect(Collectors.joining("\n"));
    }

    @Test
    void firewalld() {
        assertThat(fix(Map.of("iptables -S INPUT", "-P INPUT ACCEPT\n", "nft list chains", """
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
    void ufw() {
        assertThat(fix(Map.of(
                        "iptables -S INPUT",
                        "-P INPUT DROP\n-A INPUT -j ufw-before-input",
                        "ufw status",
                        "Status: active")))
                .startsWith("ufw allow from 10.0.0.61 to any port 4789 proto udp   # and for every other node");
    }

    @Test
    void none() {
        assertThat(fix(Map.of())).contains("the switch or the cloud's firewall");
    }
}
