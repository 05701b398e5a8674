package dev.holdfast.agent.monitoring.firewall;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.agent.Fixtures;
import dev.holdfast.agent.runtime.text.JsonCodec;
import dev.holdfast.config.HoldfastConfig;
import dev.holdfast.keepalived.ConfigLoader;
import dev.holdfast.swarm.core.cluster.ClusterFacts;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.vrrp.engine.advertisement.NetworkScan;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests that another agent cannot make {@link FirewallProbes} send packets to a host or port of its choice. The
 * tests send no packets.
 */
class FirewallProbesTest {
    private static final String CONFIGURED_PEER = "203.0.113.2";
    /** A multicast group and a UDP port that the configuration does not use, as {@link RequiredTraffic#id}s. */
    private static final List<String> UNCONFIGURED_TRAFFIC = List.of("112/0/224.0.0.1", "17/53/");

    private FirewallProbes probes;
    private String ownAddress;
    private int nextToken;

    @BeforeEach
    void createProbes(@TempDir Path tempDir) throws Exception {
        HoldfastConfig config = ConfigLoader.load(Files.writeString(tempDir.resolve("holdfast.conf"), """
                holdfast.vrrp.instances.VI_1 {
                  interface = eth0, virtual-router-id = 51, addresses = ["203.0.113.70/24"], unicast.peers = ["203.0.113.2"]
                }"""))
                .config();
        probes = new FirewallProbes(() -> config, Optional::empty, Optional::empty);
        ownAddress = NetworkScan.interfaces().stream()
                .flatMap(card -> card.addresses().stream())
                .findFirst()
                .orElseThrow()
                .address()
                .toString();
    }

    @Test
    void ignoresTrafficThatIsNotConfigured() {
        assertThat(startSession(CONFIGURED_PEER, ownAddress)).isEqualTo(new PeerReply.Probed(List.of()));
    }

    @Test
    void refusesLaterRoundOfUnknownSession() {
        assertThat(probe(CONFIGURED_PEER, ownAddress, /* round= */ 1).describeFailure())
                .isEqualTo("too-late");
    }

    @Test
    void refusesHostNamesAndUnknownAddresses() {
        assertThat(startSession("example.org", ownAddress).describeFailure()).isEqualTo("bad-request");
        assertThat(startSession("203.0.113.3", ownAddress).describeFailure()).isEqualTo("unknown-host");
        assertThat(startSession(CONFIGURED_PEER, "203.0.113.1").describeFailure())
                .isEqualTo("other-host");
    }

    @Test
    void reportSurvivesJsonRoundTrip() throws IOException {
        List<FirewallProbes.LostPacket> lost = Stream.of(
                        RequiredTraffic.ofAdvertisements(Fixtures.spec("VI_1", 51, 100)),
                        RequiredTraffic.udp("overlay", ClusterFacts.DEFAULT_OVERLAY_PORT)
                                .withLarge(true))
                .map(traffic -> new FirewallProbes.LostPacket(
                        traffic, "b", "a", CONFIGURED_PEER, /* inbound= */ true, /* droppedBySender= */ false))
                .toList();
        FirewallProbes.Report report = new FirewallProbes.Report(lost, List.of());

        assertThat(JsonCodec.read(JsonCodec.write(report), FirewallProbes.Report.class))
                .isEqualTo(report);
    }

    @Test
    void limitsConcurrentSessions() {
        assertThat(IntStream.range(0, 200)
                        .mapToObj(_ -> startSession(CONFIGURED_PEER, ownAddress).describeFailure()))
                .contains("too-many-measurements");
    }

    private PeerReply startSession(String from, String to) {
        return probe(from, to, /* round= */ 0);
    }

    private PeerReply probe(String from, String to, int round) {
        return probes.answer(new PeerRequest.Probe(from, to, nextToken++, round, UNCONFIGURED_TRAFFIC));
    }
}
