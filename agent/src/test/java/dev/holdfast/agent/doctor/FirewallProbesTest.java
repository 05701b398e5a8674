package dev.holdfast.agent.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.config.ConfigLoader;
import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.vrrp.engine.advert.NetworkScan;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Not even an agent can aim test packets at a host or port of its choice. No packet is sent here. */
class FirewallProbesTest {

    @Test
    void onlyThisHostsOwnSettingsDecideWhatIsSent(@TempDir Path folder) throws Exception {
        HoldfastConfig config = ConfigLoader.load(Files.writeString(folder.resolve("holdfast.conf"), """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0, virtual-router-id = 51, addresses = ["203.0.113.70/24"], unicast.peers = ["203.0.113.2"]
                }"""))
                .config();
        FirewallProbes probes = new FirewallProbes(() -> config, Optional::empty);
        String own = NetworkScan.networkCards().stream()
                .flatMap(card -> card.addresses().stream())
                .findFirst()
                .orElseThrow()
                .address()
                .toString();

        assertThat(ask(probes, "203.0.113.2", own, 1, 0)).isEqualTo(new PeerReply.Probed(List.of()));
        assertThat(ask(probes, "203.0.113.2", own, 2, 1).objection()).isEqualTo("too-late");
        assertThat(ask(probes, "example.org", own, 2, 0).objection()).isEqualTo("bad-request");
        assertThat(ask(probes, "203.0.113.3", own, 2, 0).objection()).isEqualTo("unknown-host");
        assertThat(ask(probes, "203.0.113.2", "203.0.113.1", 2, 0).objection()).isEqualTo("other-host");
        assertThat(IntStream.range(2, 200)
                        .mapToObj(token ->
                                ask(probes, "203.0.113.2", own, token, 0).objection()))
                .contains("too-many-measurements");
    }

    private static PeerReply ask(FirewallProbes probes, String from, String to, int token, int round) {
        return probes.answer(new PeerRequest.Probe(from, to, token, round, List.of("112/0/224.0.0.1", "17/53/")));
    }
}
