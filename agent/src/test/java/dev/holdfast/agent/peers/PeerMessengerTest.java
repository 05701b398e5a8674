package dev.holdfast.agent.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.agent.config.HoldfastConfig;
import dev.holdfast.agent.config.HoldfastConfig.PeersConfig;
import dev.holdfast.agent.config.SharedSettings;
import dev.holdfast.agent.status.PeersStatus;
import dev.holdfast.config.report.ConfigException;
import dev.holdfast.peer.ClusterSecret;
import dev.holdfast.peer.PeerRefusal;
import dev.holdfast.swarm.api.PeerRequestHandler;
import dev.holdfast.swarm.core.cluster.Endpoint;
import dev.holdfast.swarm.core.cluster.SwarmState;
import dev.holdfast.swarm.core.peer.AgentReport;
import dev.holdfast.swarm.core.peer.ForceNews;
import dev.holdfast.swarm.core.peer.Member;
import dev.holdfast.swarm.core.peer.MemberList;
import dev.holdfast.swarm.core.peer.PeerReply;
import dev.holdfast.swarm.core.peer.PeerRequest;
import dev.holdfast.swarm.core.peer.Serving;
import dev.holdfast.swarm.core.peer.StateVersion;
import dev.holdfast.swarm.core.world.Hosts;
import dev.holdfast.swarm.host.StateFolder;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Three agents on loopback, as healing sees them through the port. */
@Timeout(120)
class PeerMessengerTest {
    private static final InetAddress HERE = InetAddress.getLoopbackAddress();
    private static final ClusterSecret SECRET = ClusterSecret.parse("a secret that is long enough for tests");
    private static final ClusterSecret OTHER = ClusterSecret.parse("another secret, long enough for the tests");
    private static final Endpoint MANAGER = new Endpoint("10.0.0.1", 2377);
    private static final Duration SOON = Duration.ofSeconds(30);
    private static final List<String> NAMES = List.of("a", "b", "c");

    private final List<PeerMessenger> links = new ArrayList<>();
    private final List<InetSocketAddress> addresses = new ArrayList<>();

    private final Map<String, Membership> memberships = new HashMap<>();

    @TempDir
    Path state;

    @BeforeEach
    void start() throws IOException {
        // All at the same time, or two of them may have the same port.
        try (ServerSocket a = new ServerSocket(0, 1, HERE);
                ServerSocket b = new ServerSocket(0, 1, HERE);
                ServerSocket c = new ServerSocket(0, 1, HERE)) {
            for (ServerSocket free : List.of(a, b, c)) {
                addresses.add(new InetSocketAddress(HERE, free.getLocalPort()));
            }
        }
        NAMES.forEach(name -> links.add(link(name)));
        for (int i = 0; i < NAMES.size(); i++) {
            apply(i, SECRET);
        }
    }

    @AfterEach
    void close() {
        links.forEach(PeerMessenger::close);
    }

    private static AgentReport report(String name) {
        return new AgentReport(
                name,
                name.equals("a"),
                SwarmState.NO_LEADER,
                5,
                "node-" + name,
                "",
                "",
                "",
                StateVersion.NONE,
                false,
                null,
                null,
                Serving.NONE,
                null,
                null,
                null,
                ForceNews.NONE,
                0);
    }

    private record Loopback(int port) implements PeerMessenger.ThisHost {
        @Override
        public Member.Details follow(MemberList list) {
            return new Member.Details(List.of(HERE.getHostAddress()), port, List.of(), 100, false);
        }

        @Override
        public Set<InetAddress> signers() {
            return Set.of();
        }

        @Override
        public Set<InetAddress> masters() {
            return Set.of();
        }

        @Override
        public Optional<URI> initialAlertUrl() {
            return Optional.empty();
        }

        @Override
        public SharedSettings settings() throws ConfigException {
            return SharedSettings.parse("holdfast {}");
        }
    }

    private PeerMessenger link(String name) {
        Membership membership = new Membership(() -> StateFolder.in(state.resolve(name)));
        memberships.put(name, membership);
        PeerRequestHandler unknown = (_, _) ->
                new PeerReply.Refused(PeerRefusal.UNKNOWN_REQUEST.label(), PeerRefusal.UNKNOWN_REQUEST.text());
        return new PeerMessenger(
                new PeerRequestRouter(() -> report(name), () -> Set.of(MANAGER), manager -> name.equals("b"), unknown),
                () -> report(name),
                () -> Set.of(HERE),
                Set::of,
                membership,
                new Loopback(addresses.get(Math.max(0, NAMES.indexOf(name))).getPort()));
    }

    private void apply(int index, ClusterSecret... secrets) {
        links.get(index)
                .apply(
                        NAMES.get(index),
                        new PeersConfig(
                                addresses.get(index), List.of(secrets), addresses, HoldfastConfig.SignAdverts.AUTO),
                        List.of(),
                        Set.of());
    }

    private static void awaitHeard(PeerMessenger link, String... names) {
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(link.hosts().all().stream()
                                .map(heard -> heard.report().agent()))
                        .containsExactly(names));
        // A report may come over their connection before this one has its own.
        await().atMost(SOON)
                .until(() -> link.status().connected() >= names.length
                        && link.status().configured() > names.length);
    }

    @Test
    void eachHearsTheOthersAndCountsAllThree() {
        awaitHeard(links.get(0), "b", "c");
        awaitHeard(links.get(1), "a", "c");
        awaitHeard(links.get(2), "a", "b");
        for (PeerMessenger link : links) {
            assertThat(link.configured()).isEqualTo(3);
            assertThat(NAMES.stream().filter(link.hosts()::counts)).hasSize(3);
            assertThat(link.hosts().counts("stranger")).isFalse();
            assertThat(NAMES).contains(link.hosts().agentAt(new Endpoint(HERE.getHostAddress(), 2377)));
            assertThat(link.hosts().agentAt(MANAGER)).isEmpty();
        }
        assertThat(links.get(1).hosts().all().getFirst().report()).isEqualTo(report("a"));
        long first = links.get(1).hosts().all().getFirst().heard().nanos();
        await().atMost(SOON)
                .until(() -> links.get(1).hosts().all().getFirst().heard().nanos() - first > 0);
    }

    @Test
    void whoEndsOnPurposeSaysSoAndIsBackWithItsNextReport() {
        awaitHeard(links.get(0), "b", "c");
        assertThat(left()).isEmpty();
        links.get(1).close();
        await().atMost(SOON).until(() -> left().equals(List.of("b")));
        links.set(1, link("b"));
        apply(1, SECRET);
        await().atMost(SOON).until(() -> left().isEmpty());
    }

    @Test
    void aManagerIsTriedForOthersAndNothingElseIs() {
        awaitHeard(links.get(0), "b", "c");
        PeerMessenger a = links.get(0);
        assertThat(a.ask("b", new PeerRequest.Reach(MANAGER), SOON)).isEqualTo(new PeerReply.Reached(true));
        assertThat(a.ask("c", new PeerRequest.Reach(MANAGER), SOON)).isEqualTo(new PeerReply.Reached(false));
        assertThat(a.ask("b", new PeerRequest.Reach(new Endpoint("10.0.0.1", 22)), SOON))
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(PeerRequestRouter.NOT_A_MANAGER));
        assertThat(a.ask("nobody", new PeerRequest.Reach(MANAGER), SOON)).isInstanceOf(PeerReply.NoAnswer.class);
        assertThat(a.status().requests().get("reach"))
                .isEqualTo(Map.of("answered", 2L, "refused", 1L, "no-answer", 1L));
    }

    @Test
    void nobodyReportsForAnother() {
        awaitHeard(links.get(0), "b", "c");
        assertThat(links.get(0).ask("b", new PeerRequest.Report(report("c")), SOON))
                .isInstanceOfSatisfying(
                        PeerReply.Refused.class,
                        refused -> assertThat(refused.reason()).isEqualTo(PeerRefusal.BAD_NAME.label()));
        assertThat(links.get(1).status().refused().get(PeerRefusal.BAD_NAME.label()))
                .isOne();
    }

    @Test
    void aReloadWithAnotherSecretCutsOffAndWithoutOneEndsTheChannel() {
        awaitHeard(links.get(0), "b", "c");
        apply(2, OTHER);
        await().atMost(SOON)
                .until(() -> links.get(0).status().refused().get(PeerRefusal.WRONG_TOKEN.label()) > 0
                        && links.get(0).status().connected() == 1);
        assertThat(links.get(0).status().toString()).doesNotContain("secret that", "another secret,");
        assertThat(links.get(0).configured()).isEqualTo(3);

        apply(2, OTHER, SECRET);
        apply(0, SECRET, OTHER);
        apply(1, SECRET, OTHER);
        await().atMost(SOON).until(() -> links.get(0).status().connected() == 2);

        apply(2);
        await().atMost(SOON).until(() -> links.get(0).status().connected() == 1);
        assertThat(links.get(2).status()).isEqualTo(PeersStatus.OFF);
        assertThat(links.get(2).configured()).isZero();
        assertThat(links.get(2).ask("a", new PeerRequest.Reach(MANAGER), SOON))
                .isEqualTo(new PeerReply.NoAnswer("the channel between the agents is not open"));
    }

    @Test
    void whoeverIsGoneIsShownAsGoneButWasHeard() {
        awaitHeard(links.get(0), "b", "c");
        links.get(2).close();
        await().atMost(SOON)
                .until(() -> links.get(0).status().peers().stream()
                        .anyMatch(peer -> peer.name().equals("c")
                                && !peer.connected()
                                && !peer.reason().isEmpty()));
        assertThat(links.get(0).status().peers())
                .filteredOn(peer -> peer.name().equals("b"))
                .singleElement()
                .satisfies(peer -> {
                    assertThat(peer.connected()).isTrue();
                    assertThat(peer.counts()).isTrue();
                    assertThat(peer.swarmState()).isEqualTo("NO_LEADER");
                });
        assertThat(links.get(0).configured()).isEqualTo(3);
    }

    private List<String> left() {
        return links.get(0).hosts().all().stream()
                .filter(host -> host.left() != null)
                .map(Hosts.Host::name)
                .toList();
    }
}
